package dev.freno.server.features.journal;

import dev.freno.server.config.ConfigSection;
import dev.freno.server.config.FeatureSettings;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code Audit} section of the configuration.
 *
 * @param file the audit file; null if commands appear only in the normal log
 * @param required whether a command is refused if its audit line cannot be written
 */
record AuditSettings(@Nullable Path file, long maxBytes, int keep, boolean required) implements FeatureSettings {
    static final AuditSettings NONE = new AuditSettings(null, 100_000_000, 5, false);

    static final String KEYS = """
        Audit | object | | | settings of the [audit log](security.md#who-did-what)
        Audit.File | string | "" | | path of the audit log, to which freno appends a line for each command
        Audit.MaxMegabytes | integer, 1–10000 | 100 | | size at which the audit log is rotated
        Audit.Keep | integer, 1–1000 | 5 | | how many rotated files are kept, as `File.1` and so on
        Audit.Required | boolean | false | protects | whether freno refuses a command that it cannot write to the audit log
        """;

    static AuditSettings read(ConfigSection root) {
        ConfigSection audit = root.subsection("Audit");
        Path file = audit.readPath("File");
        boolean required = audit.readBoolean("Required");
        if (required && file == null) {
            audit.reportError("Required", "commands need a line in the audit file, and none is named: set Audit.File");
        }
        return new AuditSettings(file, audit.readInt("MaxMegabytes") * 1_000_000L, audit.readInt("Keep"), required);
    }

    /** Returns the audit file and its directory, which must be writable because rotation creates new files there. */
    @Override
    public List<Path> outputFiles() {
        if (file == null) {
            return List.of();
        }
        Path parent = file.toAbsolutePath().getParent();
        return parent == null ? List.of(file) : List.of(parent, file);
    }
}
