package dev.freno.change.family;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.syntax.SqlTokenizer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeleteTriggerBodyTest {
    private static boolean canCancelDelete(String statements) {
        return DeleteTriggerBody.canCancelDelete(new SqlTokenizer(true, false, false), "BEGIN " + statements + " END");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "IF (TG_OP = 'INSERT') THEN return NEW; ELSIF (TG_OP = 'DELETE') THEN return OLD; END IF;",
                "IF tg_op = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW;",
                "IF TG_OP = 'DELETE' THEN IF OLD.n > 0 THEN PERFORM f(); END IF; RETURN OLD; ELSE RETURN NEW; END IF;",
                "IF TG_OP IN ('INSERT', 'UPDATE') THEN RETURN NEW; ELSE RETURN OLD; END IF; RETURN NULL;",
                "IF TG_OP = 'INSERT' OR TG_OP = 'UPDATE' THEN RETURN NEW; END IF; RETURN OLD;",
                "IF TG_OP <> 'DELETE' THEN RETURN NEW; END IF; n := CASE WHEN a THEN 1 ELSE 2 END; RETURN OLD;",
            })
    void returnForAnotherEventCancelsNoDelete(String statements) {
        assertThat(canCancelDelete(statements)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "RETURN NEW;",
                "IF OLD.held THEN RETURN NULL; END IF; RETURN OLD;",
                "IF TG_OP = 'DELETE' THEN IF NOT OLD.held THEN RETURN OLD; END IF; END IF; RETURN NEW;",
                "IF TG_OP = 'DELETE' AND NOT OLD.held THEN RETURN OLD; END IF; RETURN NEW;",
                "IF TG_OP = 'INSERT' OR OLD.held THEN RETURN NEW; END IF; RETURN OLD;",
                "IF TG_OP = 'delete' THEN RETURN OLD; END IF; RETURN NEW;",
                "IF TG_OP <> 'INSERT' THEN RETURN NULL; END IF; RETURN OLD;",
                "WHILE f() LOOP RETURN OLD; END LOOP; RETURN NULL;",
                "CASE WHEN f() THEN RETURN OLD; ELSE RETURN NULL; END CASE;",
                "PERFORM f(); RETURN OLD; EXCEPTION WHEN others THEN RETURN NULL;",
            })
    void returnThatADeleteMayReachCanCancelIt(String statements) {
        assertThat(canCancelDelete(statements)).isTrue();
    }
}
