package dev.freno.cli.login;

import dev.freno.cli.login.MySqlOptionFiles.Option;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;

/**
 * Compares a login with {@code ~/.mylogin.cnf}, the file of {@code mysql_config_editor}. {@code mysql} reads that file
 * last, and {@code mariadb} never. freno takes nothing from it, and refuses to guess if it leads to another server.
 */
final class MySqlLoginPathFile {
    private static final int UNUSED_BYTES = 4;
    private static final int STORED_KEY_BYTES = 20;
    private static final int AES_KEY_BYTES = 16;

    private MySqlLoginPathFile() {}

    static Path locate(LoginResolver login) {
        String named = login.environmentVariable("MYSQL_TEST_LOGIN_FILE");
        return named.isEmpty() ? login.home().resolve(".mylogin.cnf") : Path.of(named);
    }

    /**
     * Reports the options of the file with which {@code mysql} would log in differently than freno.
     *
     * @param address the address as the user wrote it. Its settings override the file in {@code mysql}, too
     */
    static void compare(
            Path file, Set<String> groups, DatabaseUrl address, DatabaseUrl complete, SettingsCollector collector) {
        if (!TextFiles.isReadable(file)) {
            return;
        }
        List<String> lines;
        try {
            lines = decrypt(TextFiles.readBytes(file));
        } catch (GeneralSecurityException | BufferUnderflowException | IllegalArgumentException damaged) {
            throw new IllegalArgumentException(
                    "freno cannot tell whether " + file + " names another server, because the file is damaged",
                    damaged);
        }
        List<Option> options = MySqlOptionFiles.parse(file, lines, collector).stream()
                .filter(option -> groups.contains(option.group()))
                .toList();
        for (Option option : new MySqlClientOptions(options, collector).all()) {
            if (address.setting(option.name()).isEmpty()) {
                compareOption(option, complete, collector);
            }
        }
    }

    private static void compareOption(Option option, DatabaseUrl complete, SettingsCollector collector) {
        String value = option.value();
        boolean isSameServer =
                switch (option.name()) {
                    case "host" -> value.equalsIgnoreCase(complete.server().host());
                    case "port" ->
                        value.equals(Integer.toString(complete.server().port()));
                    case "socket" -> complete.setting("socket").isEmpty() || value.equals(complete.setting("socket"));
                    case "user", "password" -> true;
                    default -> {
                        collector.refuseOption(option.describe());
                        yield true;
                    }
                };
        if (!isSameServer) {
            throw new IllegalArgumentException("mysql would connect to the " + option.name() + " " + value + " from "
                    + option.file() + ", a file that freno does not use. Write the " + option.name()
                    + " that you mean in the address");
        } else if (option.name().equals("user") && !value.equals(complete.user())) {
            collector.warn("freno logs in as " + complete.user() + ", but mysql would take the user " + value + " from "
                    + option.file() + ". Write the user that you mean in the address");
        }
    }

    /** The file begins with its own key. Each line follows with its length, encrypted with AES-128 in ECB mode. */
    @SuppressWarnings("InsecureCryptoUsage") // MySQL defines this format.
    private static List<String> decrypt(byte[] content) throws GeneralSecurityException {
        List<String> lines = new ArrayList<>();
        if (content.length == 0) {
            return lines;
        }
        ByteBuffer input =
                ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN).position(UNUSED_BYTES);
        byte[] key = new byte[AES_KEY_BYTES];
        for (int i = 0; i < STORED_KEY_BYTES; i++) {
            key[i % AES_KEY_BYTES] ^= input.get();
        }
        Cipher cipher = Cipher.getInstance("AES/ECB/PKCS5Padding");
        cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, "AES"));
        while (input.hasRemaining()) {
            byte[] line = new byte[Math.clamp(input.getInt(), 0, content.length)];
            input.get(line);
            lines.add(new String(cipher.doFinal(line), StandardCharsets.UTF_8).strip());
        }
        return lines;
    }
}
