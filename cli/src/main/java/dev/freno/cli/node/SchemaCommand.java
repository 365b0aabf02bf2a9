package dev.freno.cli.node;

import dev.freno.cli.command.FrenoCommand;
import dev.freno.server.group.mysql.BackendSchema;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code freno schema}: prints the CREATE TABLE statements for the MySQL backend. */
@Command(description = {"Print the tables for a MySQL backend.", "freno schema | mysql --user=… freno_backend"})
public final class SchemaCommand extends FrenoCommand {
    @Option(
            names = "--collation",
            description = "Collation of names (default: ${DEFAULT-VALUE}, which is case-sensitive).")
    private String collation = BackendSchema.DEFAULT_COLLATION;

    @Override
    protected int run() {
        try {
            out().print(BackendSchema.createTableStatements(collation));
            return EXIT_OK;
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--collation: " + e.getMessage(), e);
        }
    }
}
