package dev.freno.server.topology;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ServerMatcherTest {
    private static final ServerIdentity PRIMARY = mariaDb("417", "db-0", 64, "417");
    private static final ServerIdentity REPLICA = mariaDb("862", "db-1", 64, "417");

    private final ServerMatcher matcher = new ServerMatcher(List.of(PRIMARY, REPLICA));

    private static ServerIdentity mariaDb(String serverId, String host, long progress, String writerId) {
        String location = host + ":3306:/data/";
        return new ServerIdentity(serverId, "", location, Set.of(location, writerId + ":/data/"), progress);
    }

    private static ServerIdentity mySql(String serverId, String uuid, String host) {
        return new ServerIdentity(serverId, uuid, host + ":3306:/data/", Set.of("u1", uuid), 0);
    }

    @Test
    void serverWithANewServerIdIsRecognisedByItsLocation() {
        ServerIdentity restarted = mariaDb("233", "db-1", 64, "417");
        assertThat(ServerMatcher.isSameServer(REPLICA, restarted)).isFalse();
        assertThat(ServerMatcher.isRestartOf(REPLICA, restarted)).isTrue();
        assertThat(matcher.replaces(REPLICA, restarted)).isTrue();
        assertThat(matcher.replaces(PRIMARY, restarted)).isFalse();
    }

    @Test
    void gtidHistoryShowsTheClusterOfAServerWithANewIdAndHostName() {
        ServerIdentity recreated = mariaDb("108", "3f2a9c", 128, "417");
        assertThat(ServerMatcher.isSameCluster(PRIMARY, recreated)).isTrue();
        assertThat(matcher.replaces(REPLICA, recreated)).isFalse();
    }

    @Test
    void emptyServerAtAKnownLocationIsAnotherCluster() {
        assertThat(ServerMatcher.isRestartOf(PRIMARY, mariaDb("108", "db-0", 2, "108")))
                .isFalse();
    }

    @Test
    void locationThatSeveralServersReportIdentifiesNone() {
        ServerIdentity one = mariaDb("2", "localhost", 64, "1");
        ServerMatcher ofClones = new ServerMatcher(List.of(one, mariaDb("3", "localhost", 64, "1")));
        assertThat(ofClones.replaces(one, mariaDb("4", "localhost", 64, "1"))).isFalse();
    }

    @Test
    void mySqlServerIsRecognisedByItsUuidButNotByItsServerId() {
        ServerIdentity known = mySql("2", "u2", "db-1");
        assertThat(matcher.replaces(known, mySql("9", "u2", "3f2a9c"))).isTrue();
        assertThat(matcher.replaces(known, mySql("2", "u9", "3f2a9c"))).isFalse();
    }
}
