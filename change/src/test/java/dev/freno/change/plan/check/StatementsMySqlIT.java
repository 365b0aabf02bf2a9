package dev.freno.change.plan.check;

import org.junit.jupiter.api.Tag;

/** Runs {@link StatementsIT} on a real MySQL: see CONTRIBUTING.md. */
@Tag("mysql")
class StatementsMySqlIT extends StatementsIT {}
