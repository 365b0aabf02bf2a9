package dev.freno.server.features.journal;

import dev.freno.server.config.ConfigSection;
import dev.freno.server.config.FeatureSettings;
import dev.freno.server.features.FeatureContext;
import dev.freno.server.features.FeatureFactory;
import dev.freno.server.features.NodeFeature;
import java.util.Map;

/** The feature that records events for {@code /events} and writes the audit file. */
public final class JournalFeatureFactory implements FeatureFactory {
    @Override
    public Map<String, String> keyDescriptions() {
        return Map.of("access", AuditSettings.KEYS);
    }

    @Override
    public FeatureSettings readNodeSettings(ConfigSection root) {
        return AuditSettings.read(root);
    }

    @Override
    public String metricDefinitions() {
        return """
            freno_audit_missing_lines_total | | | Lines missing from the audit log, because they could not be \
            written, or because more than 100 requests were refused in ten seconds.
            """;
    }

    @Override
    public NodeFeature createFeature(FeatureContext node) {
        return new JournalFeature(node);
    }
}
