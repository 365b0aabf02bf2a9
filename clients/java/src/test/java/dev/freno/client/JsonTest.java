package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTest {

    @Test
    void objectWithEveryValueTypeIsParsed() {
        String text = " {\"n\": -1.5e1, \"s\": \"a\\\"\\u00e4\\n/\", \"t\": true, \"f\":false, \"no\": null,"
                + " \"l\": [1, {\"x\": []}, null], \"o\": {}} \n";

        assertThat(Json.parseObject(text))
                .isEqualTo(Map.of(
                        "n",
                        -15.0,
                        "s",
                        "a\"ä\n/",
                        "t",
                        true,
                        "f",
                        false,
                        "l",
                        List.of(1.0, Map.of("x", List.of())),
                        "o",
                        Map.of()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{",
                "}",
                "[]",
                "1",
                "null",
                "{} {}",
                "{\"a\"}",
                "{\"a\":}",
                "{\"a\":1,}",
                "{a:1}",
                "{\"a\":1-}",
                "{\"a\":\"\\q\"}",
                "{\"a\":\"\\u12\"}",
                "{\"a\":tru}",
                "<html>200 OK</html>",
                "{\"a\":[1 2]}"
            })
    void textThatIsNotAJsonObjectIsRejected(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> Json.parseObject(text));
    }

    @Test
    void excessiveNestingIsRejected() {
        assertThatIllegalArgumentException().isThrownBy(() -> Json.parseObject("{\"a\":" + "[".repeat(100_000)));
    }

    @Test
    void corruptedJsonIsParsedOrRejectedWithoutOtherExceptions() {
        Random random = new Random(7);
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder(FakeFreno.BEHIND.replace('\'', '"'));
            for (int change = random.nextInt(4); change >= 0; change--) {
                text.setCharAt(random.nextInt(text.length()), (char) (' ' + random.nextInt(95)));
            }
            try {
                Json.parseObject(text.toString());
            } catch (IllegalArgumentException refused) {
                assertThat(refused).isNotNull();
            }
        }
    }
}
