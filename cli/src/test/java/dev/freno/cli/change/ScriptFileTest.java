package dev.freno.cli.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.ByteArrayInputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ScriptFileTest {
    private static final String SCRIPT = "DELETE FROM towns WHERE name = 'Zürich';\r\n";

    private static String read(byte[] bytes) {
        return ScriptFile.read(ScriptFile.STANDARD_INPUT, new ByteArrayInputStream(bytes));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void byteOrderMarkIsRemovedFromAScript(String charset) {
        assertThat(read(("\uFEFF" + SCRIPT).getBytes(Charset.forName(charset)))).isEqualTo(SCRIPT);
    }

    /** A replacement character in a string would make the statement match, or write, other values. */
    @Test
    void scriptInLatin1IsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read(SCRIPT.getBytes(StandardCharsets.ISO_8859_1)))
                .withMessageContaining("not in UTF-8");
    }
}
