package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AnswerTest {
    private static final CheckRequest QUESTION = CheckRequest.forWrite("archiver", "mysql/main1", false);

    private static Answer answer(int status, String body) {
        return Answer.of(QUESTION, status, body.replace('\'', '"'));
    }

    @Test
    void answerTextExplainsWhyTheAppMustWait() {
        assertThat(answer(429, FakeFreno.BEHIND))
                .hasToString(
                        "archiver must wait on mysql/main1: Threshold exceeded, replica-2:3306 is at 2.71, the threshold is 1");
        assertThat(answer(200, FakeFreno.OK)).hasToString("archiver may write to mysql/main1");
        assertThat(Answer.noResponse(QUESTION, "no answer for 3 s", false))
                .hasToString("archiver must wait on mysql/main1: no answer for 3 s");
        assertThat(answer(
                        417,
                        "{'StatusCode':417,'Value':0,'Threshold':0,'Message':'App denied','Reason':'APP_DENIED',"
                                + "'Rule':'archiver','RuleReason':'index build'}"))
                .hasToString("archiver must wait on mysql/main1: App denied by the rule for archiver, index build");
    }

    @Test
    void responseOfTheOriginalFrenoIsParsed() {
        Answer behind = answer(429, "{'StatusCode':429,'Value':0.8,'Threshold':0.5,'Message':'Threshold exceeded'}");

        assertThat(behind.isWritable()).isFalse();
        assertThat(behind.reason()).isEqualTo("HTTP_429");
        assertThat(behind.load()).isEqualTo(1.6);
        assertThat(behind.value()).hasValue(0.8);
        assertThat(behind.host()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "OK", "<html>It works!</html>", "{}", "{'StatusCode':429}", "{'StatusCode':'200'}", "[200]"})
    void bodyThatIsNotAFrenoResponseIsRejected(String body) {
        assertThatIllegalArgumentException().isThrownBy(() -> answer(200, body));
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 0, 1000", "0.5, 1, 100, 400", "0.99, 1, 50, -40", "0, 0, 5, -5"})
    void permissionLastsUntilTheLagCouldReachTheThreshold(double value, double threshold, int age, long millis) {
        Answer answer = answer(
                200, "{'StatusCode':200,'Value':" + value + ",'Threshold':" + threshold + ",'AgeMillis':" + age + "}");

        assertThat(answer.permissionLifetimeNanos())
                .isCloseTo(Duration.ofMillis(millis).toNanos(), within(1000L));
    }

    @Test
    void permissionLifetimeIsTheShortestOfAllRequiredStores() {
        Answer answer = answer(
                200,
                "{'StatusCode':200,'Value':0,'Threshold':1,'Dependencies':[{'StatusCode':200,'Value':0.2,'Threshold':1,"
                        + "'Dependencies':[{'StatusCode':200,'Value':0.75,'Threshold':1}]}]}");
        assertThat(answer.permissionLifetimeNanos())
                .isCloseTo(Duration.ofMillis(250).toNanos(), within(1000L));
    }

    @Test
    void firstMetricValueComesFromTheMetricsList() {
        assertThat(answer(
                                200,
                                "{'StatusCode':200,'Value':35,'Threshold':40,'Reason':'OK','Metrics':"
                                        + "[{'Value':0.2,'Metric':'lag'},{'Value':35,'Metric':'threads'}]}")
                        .firstMetricValue())
                .hasValue(0.2);
    }
}
