package dev.freno.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** One generated login: a home directory with its files, variables, an address, and the clients to compare with. */
final class GeneratedLogin {
    final Path home;
    final Map<String, String> environment = new LinkedHashMap<>();
    final List<List<String>> clientCommands = new ArrayList<>();

    /** Whether an option is spelt so that no client has it. Then a client's "unknown option" counts as a refusal. */
    boolean hasMisspeltOption;

    String address = "";

    private final Random random;
    private final StringBuilder files = new StringBuilder();

    GeneratedLogin(Path home, Random random) throws IOException {
        this.home = Files.createDirectories(home);
        this.random = random;
        environment.put("HOME", home.toString());
    }

    boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    int upTo(int most) {
        return random.nextInt(most + 1);
    }

    @SafeVarargs
    final <T> T anyOf(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    <T> T anyIn(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    Path write(String name, String mode, String content) throws IOException {
        files.append("\n  ").append(name).append(" (").append(mode).append("): ");
        files.append(content.strip().replace("\n", " | "));
        return store(name, mode, content.getBytes(StandardCharsets.UTF_8));
    }

    Path copy(String name, String mode, Path source) throws IOException {
        files.append("\n  ").append(name).append(" (").append(mode).append("): a copy of ");
        files.append(source.getFileName());
        return store(name, mode, Files.readAllBytes(source));
    }

    private Path store(String name, String mode, byte[] content) throws IOException {
        Path file = home.resolve(name);
        Files.createDirectories(file.getParent());
        Files.write(file, content);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
    }

    @Override
    public String toString() {
        return address + "\n  " + environment + files;
    }
}
