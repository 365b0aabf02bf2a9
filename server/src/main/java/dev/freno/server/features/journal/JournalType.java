package dev.freno.server.features.journal;

import dev.freno.server.config.FeatureSettings;
import dev.freno.server.config.Section;
import dev.freno.server.features.Feature;
import dev.freno.server.features.FeatureType;
import dev.freno.server.features.Node;
import java.util.Map;

/** The feature that records events for {@code /events} and writes the audit file. */
public final class JournalType implements FeatureType {
    @Override
    public Map<String, String> keys() {
        return Map.of("access", AuditSettings.KEYS);
    }

    @Override
    public FeatureSettings read(Section root) {
        return AuditSettings.read(root);
    }

    @Override
    public String metrics() {
        return """
            freno_audit_missing_lines_total | | | Lines missing from the audit log, because they could not be \
            written, or because more than 100 requests were refused in ten seconds.
            """;
    }

    @Override
    public Feature make(Node node) {
        return new JournalFeature(node);
    }
}
