package dev.freno.change.plan;

import org.junit.jupiter.api.Tag;

/** Runs {@link EffectsIT} on a real MySQL: see CONTRIBUTING.md. */
@Tag("mysql")
class EffectsMySqlIT extends EffectsIT {}
