package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Isolated("looks for threads that a client leaves behind")
class FrenoTest {
    /** A generous timeout, so that a busy test machine does not look like a server outage. */
    private static final Duration PATIENT = Duration.ofMinutes(1);

    private final FakeFreno server = FakeFreno.start();
    private final FakeFreno other = FakeFreno.start();
    private final Freno freno = Freno.at(server.address()).withTimeout(PATIENT);

    @AfterEach
    void stop() {
        server.close();
        other.close();
    }

    @Test
    void isWritableReflectsTheServersResponse() {
        assertThat(freno.isWritable("archiver", "mysql/main1")).isTrue();
        server.respondWith(FakeFreno.BEHIND);
        assertThat(freno.isWritable("report", "mysql/main1")).isFalse();

        assertThat(server.requests)
                .extracting(FakeFreno.Request::target)
                .containsExactly("/check/archiver/mysql/main1", "/check/report/mysql/main1");
        assertThat(server.requests.get(0).agent()).startsWith("freno-client/").contains(" Java/");
    }

    @Test
    void refusalIsNotCached() {
        server.respondWith(FakeFreno.BEHIND);
        assertThat(freno.check("a", "mysql/m").reason()).isEqualTo("THRESHOLD_EXCEEDED");
        server.respondWith(FakeFreno.OK);

        assertThat(freno.check("a", "mysql/m").isWritable()).isTrue();
    }

    @Test
    void permissionAtTheThresholdIsNotCached() {
        server.respondWith("{'StatusCode':200,'Value':0.99,'Threshold':1,'Message':'','Reason':'OK','AgeMillis':20}");
        assertThat(freno.check("a", "mysql/m").isWritable()).isTrue();
        server.respondWith(FakeFreno.BEHIND);

        assertThat(freno.check("a", "mysql/m").isWritable()).isFalse();
        assertThat(server.requests).hasSize(2);
    }

    @Test
    void lagIsObtainedWithAReadCheck() {
        server.respondWith(FakeFreno.BEHIND);
        assertThat(freno.lag("a", "mysql/m")).hasValue(2.71);
        assertThat(server.requests.get(0).target()).isEqualTo("/check-read/a/mysql/m/1000000000");

        server.respondWith("{'StatusCode':404,'Value':0,'Threshold':1,'Message':'x','Reason':'NOT_COLLECTED_YET'}");
        assertThat(freno.lag("a", "mysql/m")).isEmpty();
    }

    @Test
    void tokenOrPasswordIsSentInTheAuthorizationHeader() {
        freno.withToken("freno_x").check("a", "mysql/m");
        freno.withUser("alice", "pass").check("a", "mysql/m");
        Freno.at(server.address().replace("//", "//alice:pass@"))
                .withTimeout(PATIENT)
                .check("a", "mysql/m");

        assertThat(server.requests)
                .extracting(FakeFreno.Request::login)
                .containsExactly("Bearer freno_x", "Basic YWxpY2U6cGFzcw==", "Basic YWxpY2U6cGFzcw==");
        assertThat(freno.withToken("freno_x").toString()).doesNotContain("freno_x");
    }

    /**
     * Regression: a token read from a file was rejected because of its line end or byte order mark, and the JDK's error
     * message showed the token.
     */
    @ParameterizedTest
    @ValueSource(strings = {"freno_x\r\n", "freno\n_x", "\ufefffreno_x"})
    void lineEndAndByteOrderMarkAreStrippedFromTheToken(String token) {
        freno.withToken(token).check("a", "mysql/m");

        assertThat(server.requests).extracting(FakeFreno.Request::login).containsExactly("Bearer freno_x");
    }

    @Test
    void checkFailsOverWhenAServerIsDown() {
        Freno both = Freno.at(server.address(), other.address()).withTimeout(PATIENT);
        server.close();

        assertThat(both.check("a", "mysql/m").isWritable()).isTrue();
        assertThat(both.check("b", "mysql/m").isWritable()).isTrue();
        assertThat(other.requests).hasSize(2);
    }

    @Test
    void checkFailsOverWhenAServerHasNoLeader() {
        Freno both = Freno.at(server.address(), other.address()).withTimeout(PATIENT);
        server.respondWith(FakeFreno.NO_LEADER);
        assertThat(both.check("a", "mysql/m").isWritable()).isTrue();
        other.respondWith(FakeFreno.NO_LEADER);

        assertThat(both.check("b", "mysql/m").reason()).isEqualTo(Answer.NO_ANSWER);
    }

    @Test
    void refusalIsNotRetriedOnAnotherServer() {
        server.respondWith(FakeFreno.BEHIND);

        assertThat(Freno.at(server.address(), other.address())
                        .withTimeout(PATIENT)
                        .isWritable("a", "mysql/m"))
                .isFalse();
        assertThat(other.requests).isEmpty();
    }

    @Test
    void outageRefusesChecksAndNotifiesListenersOfFailureAndRecovery() {
        List<String> news = new CopyOnWriteArrayList<>();
        Freno listened = freno.withListener(new ThrottleListener() {
            @Override
            public void failed(Answer answer) {
                news.add("failed");
                throw new IllegalStateException("a listener with a defect harms nobody");
            }

            @Override
            public void recovered(Duration outage) {
                news.add("recovered");
            }
        });
        server.respondWith("<html>200, whatever you ask</html>");

        Answer none = listened.check("a", "mysql/m");
        assertThat(none.isWritable()).isFalse();
        assertThat(none.status()).isZero();
        assertThat(none.message()).isEqualTo(server.address() + " answers 200, but not with a valid freno response");

        server.respondWith(FakeFreno.OK);
        Wait.until("an answer", () -> listened.isWritable("a", "mysql/m"));
        assertThat(news).startsWith("failed").endsWith("recovered").containsOnlyOnce("recovered");
    }

    @Test
    void checkFailsOpenAfterTheConfiguredOutageDuration() {
        server.close();
        Freno open = freno.withFailOpenAfter(Duration.ofMillis(300));

        Wait.until("permission", () -> open.isWritable("a", "mysql/m"));
        assertThat(open.check("a", "mysql/m").reason()).isEqualTo(Answer.NO_ANSWER);
        assertThat(freno.isWritable("a", "mysql/m")).isFalse();
        assertThat(freno.withFailOpenAfter(Duration.ofHours(1)).isWritable("a", "mysql/m"))
                .isFalse();
    }

    /**
     * Regression: during an outage of hours, a job that checked once a minute waited for the whole fail-open delay
     * before each chunk.
     */
    @Test
    void failOpenClientRetriesInTheBackgroundDuringAnOutage() {
        server.respondWith("It works!");
        Freno open = freno.withFailOpenAfter(Duration.ofHours(1));

        assertThat(open.isWritable("a", "mysql/m")).isFalse();

        Wait.until("another question", () -> server.requests.size() > 1);
        assertThat(open.check("a", "mysql/m").reason()).isEqualTo(Answer.NO_ANSWER);
    }

    @Test
    void refusalNeverFailsOpen() {
        server.respondWith(FakeFreno.BEHIND);
        Freno open = freno.withFailOpenAfter(Duration.ZERO);

        assertThat(open.isWritable("a", "mysql/m")).isFalse();
        assertThat(open.isWritable("a", "mysql/m")).isFalse();
    }

    @Test
    void frenoIsReachableWhileOneServerIsUp() {
        Freno both = Freno.at(server.address(), other.address()).withTimeout(PATIENT);
        server.close();
        assertThat(both.isReachable()).isTrue();
        assertThat(other.requests).extracting(FakeFreno.Request::target).containsExactly("/lb-check");
        other.close();
        assertThat(both.isReachable()).isFalse();
    }

    /**
     * Regression: after an OutOfMemoryError had ended the selector thread of the JDK's HTTP client, no check completed.
     */
    @Test
    void httpClientIsReplacedWhenItsSelectorThreadDies() {
        Set<Thread> others = httpThreads();
        Freno used = Freno.at(server.address());
        Wait.until("an answer", () -> used.isWritable("a", "mysql/m"));
        Set<Thread> its = httpThreads();
        its.removeAll(others);
        its.removeIf(thread -> !thread.getName().endsWith("SelectorManager"));

        assertThat(its).hasSize(1).allSatisfy(Thread::interrupt);
        Wait.until("its end", () -> its.stream().noneMatch(Thread::isAlive));
        Wait.until("another answer", () -> used.isWritable("b", "mysql/m"));
    }

    @Test
    void garbageCollectedClientLeavesNoThreads() {
        Set<Thread> others = httpThreads();
        WeakReference<Freno> dropped = new WeakReference<>(used());
        Set<Thread> its = httpThreads();
        its.removeAll(others);

        assertThat(its).isNotEmpty();
        Wait.until("no thread", () -> {
            System.gc();
            return dropped.get() == null && its.stream().noneMatch(Thread::isAlive);
        });
    }

    private static Set<Thread> httpThreads() {
        Set<Thread> threads = new HashSet<>(Thread.getAllStackTraces().keySet());
        threads.removeIf(thread -> !thread.getName().startsWith("HttpClient-"));
        return threads;
    }

    private Freno used() {
        Freno used = Freno.at(server.address()).withTimeout(PATIENT);
        assertThat(used.isWritable("a", "mysql/m")).isTrue();
        return used;
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "freno:8087", "ftp://freno", "http://", "http://a b", "http://freno:8087/?a=b"})
    void errorMessageQuotesTheInvalidAddress(String address) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Freno.at(address))
                .withMessageContaining("'" + address + "'");
    }

    /** Regression: the error message contained the password. */
    @ParameterizedTest
    @ValueSource(strings = {"http://job:secret@freno:x", "job:secret@freno:x"})
    void errorMessageHidesTheCredentialsOfAnInvalidAddress(String address) {
        assertThatIllegalArgumentException().isThrownBy(() -> Freno.at(address)).withMessageEndingWith(": 'freno:x'");
    }

    @Test
    void emptyAddressListIsRejected() {
        assertThatIllegalArgumentException().isThrownBy(Freno::at).withMessageContaining("missing");
    }
}
