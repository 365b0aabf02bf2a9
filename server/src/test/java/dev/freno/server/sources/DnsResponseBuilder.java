package dev.freno.server.sources;

import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Builds a DNS response in wire format (RFC 1035, RFC 2782). */
public final class DnsResponseBuilder {
    public static final int A = 1;
    public static final int CNAME = 5;
    public static final int AAAA = 28;
    public static final int SRV = 33;
    public static final int IN = 1;
    public static final int SERVFAIL = 2;
    public static final int NXDOMAIN = 3;

    private static final int RESPONSE_RECURSIVE = 0x8180;
    private static final int TRUNCATED = 0x0200;
    private static final int TTL_SECONDS = 30;

    private final ScriptedDnsServer.DnsQuestion question;
    private final ByteArrayOutputStream answers = new ByteArrayOutputStream();
    private int flags = RESPONSE_RECURSIVE;
    private int count;

    public DnsResponseBuilder(ScriptedDnsServer.DnsQuestion question) {
        this.question = question;
    }

    public DnsResponseBuilder withResponseCode(int code) {
        flags |= code;
        return this;
    }

    public DnsResponseBuilder truncated() {
        flags |= TRUNCATED;
        return this;
    }

    /** Adds an A or AAAA record for the queried name. */
    public DnsResponseBuilder withAddress(String literal) {
        return withAddress(question.name(), literal);
    }

    public DnsResponseBuilder withAddress(String owner, String literal) {
        byte[] address = InetAddress.ofLiteral(literal).getAddress();
        return withRecord(owner, address.length == 4 ? A : AAAA, address);
    }

    public DnsResponseBuilder withCname(String owner, String target) {
        return withRecord(owner, CNAME, encodeName(target));
    }

    public DnsResponseBuilder withSrv(int port, String target) {
        byte[] name = encodeName(target);
        return withRecord(
                question.name(),
                SRV,
                ByteBuffer.allocate(6 + name.length)
                        .putShort((short) 0)
                        .putShort((short) 50)
                        .putShort((short) port)
                        .put(name)
                        .array());
    }

    public DnsResponseBuilder withRecord(String owner, int type, byte[] content) {
        answers.writeBytes(encodeName(owner));
        answers.writeBytes(ByteBuffer.allocate(10)
                .putShort((short) type)
                .putShort((short) IN)
                .putInt(TTL_SECONDS)
                .putShort((short) content.length)
                .array());
        answers.writeBytes(content);
        count++;
        return this;
    }

    public byte[] toBytes() {
        byte[] asked = question.toQuestionSection();
        return ByteBuffer.allocate(12 + asked.length + answers.size())
                .putShort((short) question.id())
                .putShort((short) flags)
                .putShort((short) 1)
                .putShort((short) count)
                .putInt(0)
                .put(asked)
                .put(answers.toByteArray())
                .array();
    }

    static byte[] encodeName(String name) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (String label : name.split("\\.", -1)) {
            if (!label.isEmpty()) {
                out.write(label.length());
                out.writeBytes(label.getBytes(StandardCharsets.ISO_8859_1));
            }
        }
        out.write(0);
        return out.toByteArray();
    }
}
