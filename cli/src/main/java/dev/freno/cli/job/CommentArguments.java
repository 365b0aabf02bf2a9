package dev.freno.cli.job;

import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/** Puts a space before each argument that begins with an SQL comment, which would otherwise be an unknown option. */
final class CommentArguments implements IParameterPreprocessor {
    @Override
    public boolean preprocess(Stack<String> arguments, CommandSpec command, ArgSpec unused, Map<String, Object> info) {
        // The first argument is on top of the stack. After "--", no argument is an option anyway.
        for (int i = arguments.size() - 1; i >= 0 && !arguments.get(i).equals("--"); i--) {
            String argument = arguments.get(i);
            ArgSpec before = i + 1 < arguments.size() ? command.optionsMap().get(arguments.get(i + 1)) : null;
            boolean isValue = before != null && before.arity().min() > 0;
            boolean isOption = command.optionsMap().containsKey(argument.split("=", 2)[0]);
            if (argument.startsWith("--") && argument.contains("\n") && !isValue && !isOption) {
                arguments.set(i, " " + argument);
            }
        }
        return false;
    }
}
