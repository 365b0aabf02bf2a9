package dev.freno.bench.change;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@link SyntaxCoverageIT} on a real MySQL: see CONTRIBUTING.md. */
@Tag("mysql")
class SyntaxCoverageMySqlIT {
    @Test
    void eachSqlClauseAndFunctionGivesThePlainStatementsResultOrIsRefused() throws Exception {
        SyntaxCoverageIT.runCases(DatabaseProduct.MYSQL);
    }
}
