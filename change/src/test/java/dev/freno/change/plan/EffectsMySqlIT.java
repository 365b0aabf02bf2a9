package dev.freno.change.plan;

import org.junit.jupiter.api.Tag;

/** On MySQL, see CONTRIBUTING.md. */
@Tag("mysql")
class EffectsMySqlIT extends EffectsIT {}
