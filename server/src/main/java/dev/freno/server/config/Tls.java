package dev.freno.server.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Protection of connections to MySQL servers, and to what speaks like one.
 *
 * @param ca a PEM file of the trusted authorities; null for those of the JVM
 * @param caVersion another number when that file has other content
 */
public record Tls(Mode mode, @Nullable Path ca, int caVersion) {
    public static final Tls DISABLED = new Tls(Mode.DISABLED, null);

    /** With a file whose content does not change. */
    public Tls(Mode mode, @Nullable Path ca) {
        this(mode, ca, 0);
    }

    public enum Mode {
        DISABLED,
        /** Encrypted; the certificate is not looked at, so that only those who merely listen are kept out. */
        REQUIRED,
        /**
         * Encrypted, and the certificate trusted, whatever its name: any server with one of the same authority can pose
         * as this one.
         */
        VERIFY_CA,
        /** Encrypted, the certificate trusted, and its name that of the host. */
        VERIFY_FULL;

        public boolean looksAtCertificates() {
            return this == VERIFY_CA || this == VERIFY_FULL;
        }
    }

    public List<Path> files() {
        return ca == null ? List.of() : List.of(ca);
    }

    /** The {@link #ca}, if certificates are looked at. */
    public @Nullable Path authorities() {
        return mode.looksAtCertificates() ? ca : null;
    }

    /** Reads such a section; without one, or with an empty one, connections are plain. */
    public static Tls read(Section tls) {
        Mode mode = tls.choice("Mode", Mode.class);
        Path ca = tls.path("CA");
        if (mode == Mode.REQUIRED) {
            tls.warning(
                    "Mode",
                    "any certificate is accepted, so a machine between freno and the server can pose as the server; with MySQL"
                            + " and MariaDB, it also learns the password. verify-full prevents that");
        }
        if (ca == null) {
            return new Tls(mode, null);
        }
        if (!mode.looksAtCertificates()) {
            tls.ignored("CA", "not used: only the modes verify-ca and verify-full look at certificates");
        }
        try {
            return new Tls(mode, ca, Arrays.hashCode(Files.readAllBytes(ca)));
        } catch (IOException unreadable) {
            if (mode.looksAtCertificates()) {
                tls.problem("CA", "'" + ca + "' is not a readable file");
            }
            return new Tls(mode, ca);
        }
    }
}
