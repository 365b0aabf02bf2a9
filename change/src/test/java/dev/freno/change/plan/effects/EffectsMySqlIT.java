package dev.freno.change.plan.effects;

import org.junit.jupiter.api.Tag;

/** Runs {@link EffectsIT} on a real MySQL: see CONTRIBUTING.md. */
@Tag("mysql")
class EffectsMySqlIT extends EffectsIT {}
