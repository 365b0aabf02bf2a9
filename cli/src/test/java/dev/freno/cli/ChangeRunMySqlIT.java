package dev.freno.cli;

import org.junit.jupiter.api.Tag;

@Tag("mysql")
class ChangeRunMySqlIT extends ChangeRunContract {
    ChangeRunMySqlIT() {
        super(TwinDatabases.ServerProduct.MYSQL);
    }
}
