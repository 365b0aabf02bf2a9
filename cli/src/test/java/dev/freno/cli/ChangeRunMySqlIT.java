package dev.freno.cli;

import org.junit.jupiter.api.Tag;

@Tag("mysql")
class ChangeRunMySqlIT extends JobsCommandContract {
    ChangeRunMySqlIT() {
        super(TwinDatabases.ServerProduct.MYSQL);
    }
}
