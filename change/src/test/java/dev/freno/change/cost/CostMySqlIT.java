package dev.freno.change.cost;

import org.junit.jupiter.api.Tag;

/** On MySQL. */
@Tag("mysql")
class CostMySqlIT extends CostIT {}
