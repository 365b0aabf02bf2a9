package dev.freno.server.sources;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.HostDiscoverySettings.Dns.RecordType;
import dev.freno.server.group.MovableMoments;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class DnsDiscoveryTest extends HostDiscoverySourceContract {
    private final NameServer server = new NameServer();

    /** A fake DNS server that lists hosts as SRV records. */
    private static final class NameServer implements FakeDiscoveryBackend {
        final ScriptedDnsServer dns = new ScriptedDnsServer();

        HostDiscoverySource source(String name, RecordType records) {
            return new DnsDiscovery(
                    new HostDiscoverySettings.Dns(name, records, 3310),
                    () -> dns.toResolverConfig("svc.local"),
                    new MovableMoments());
        }

        @Override
        public HostDiscoverySource newDiscovery() {
            return source("_mysql._tcp.replicas", RecordType.SRV);
        }

        @Override
        public void setHosts(List<InstanceKey> hosts) {
            dns.respondWith(question -> {
                DnsResponseBuilder message = new DnsResponseBuilder(question);
                hosts.forEach(host -> message.withSrv(host.port(), host.host()));
                return message;
            });
        }

        @Override
        public void startFailing() {
            dns.respondWith(question -> new DnsResponseBuilder(question).withResponseCode(DnsResponseBuilder.SERVFAIL));
        }

        @Override
        public void startHanging() {
            dns.setScript(question -> List.of());
        }

        @Override
        public void becomeUnreachable() {
            dns.close();
        }

        @Override
        public void close() {
            dns.close();
        }
    }

    @Override
    protected FakeDiscoveryBackend backend() {
        return server;
    }

    @Test
    void addressRecordsGetTheConfiguredPort() throws Exception {
        server.dns.respondWith(question -> question.type() == DnsResponseBuilder.A
                ? new DnsResponseBuilder(question).withAddress("10.0.0.1")
                : new DnsResponseBuilder(question).withAddress("fd00::1").withAddress("fd00::2"));
        InstanceKey four = new InstanceKey("10.0.0.1", 3310);
        List<InstanceKey> six = List.of(new InstanceKey("fd00::1", 3310), new InstanceKey("fd00::2", 3310));
        assertThat(fetchHosts(server.source("replicas", RecordType.ADDRESSES)))
                .hasSize(3)
                .contains(four)
                .containsAll(six);
        assertThat(fetchHosts(server.source("replicas", RecordType.A))).containsExactly(four);
        assertThat(fetchHosts(server.source("replicas", RecordType.AAAA))).containsExactlyInAnyOrderElementsOf(six);
        assertThat(server.dns.receivedQueries()).containsOnly("replicas.svc.local 1", "replicas.svc.local 28");
    }

    /** The DNS specification of Kubernetes prescribes this response for a headless service without a ready pod. */
    @Test
    void nameWithoutRecordsYieldsNoHosts() throws Exception {
        server.dns.respondWith(DnsResponseBuilder::new);
        assertThat(fetchHosts(server.source("replicas", RecordType.ADDRESSES))).isEmpty();
        assertThat(fetchHosts(server.newDiscovery())).isEmpty();
    }

    /**
     * CoreDNS returns NXDOMAIN for a headless service without a ready pod. The failure makes freno keep the known
     * hosts.
     */
    @Test
    void nonexistentNameFailsDiscovery() {
        server.dns.respondWith(
                question -> new DnsResponseBuilder(question).withResponseCode(DnsResponseBuilder.NXDOMAIN));
        assertFetchFails(server.source("replicas", RecordType.ADDRESSES), "there is no name replicas");
    }

    @Test
    void srvRecordWithAnInvalidHostOrPortFailsDiscovery() {
        server.dns.respondWith(question -> new DnsResponseBuilder(question).withSrv(3306, "a\n b"));
        assertFetchFails(server.newDiscovery(), "a record names no host: 'a\\010\\032b' is not a host name or address");
        server.dns.respondWith(question -> new DnsResponseBuilder(question).withSrv(0, "db1"));
        assertFetchFails(server.newDiscovery(), "port 0 of host 'db1' is not within 1 to 65535");
    }

    @Test
    void unreadableResolverConfigurationFailsDiscovery() {
        HostDiscoverySource source = new DnsDiscovery(
                new HostDiscoverySettings.Dns("db", RecordType.A, 3310),
                () -> {
                    throw new IOException("no permission");
                },
                new MovableMoments());
        assertFetchFails(source, "no permission");
    }

    @Test
    void descriptionNamesTheDnsNameAndRecordTypes() {
        assertThat(server.source("replicas", RecordType.ADDRESSES).describe())
                .isEqualTo("DNS name replicas (A and AAAA)");
        assertThat(server.source("replicas", RecordType.AAAA).describe()).isEqualTo("DNS name replicas (AAAA)");
    }
}
