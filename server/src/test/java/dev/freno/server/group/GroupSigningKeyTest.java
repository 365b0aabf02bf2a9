package dev.freno.server.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.config.GroupSecret;
import dev.freno.server.group.GroupSigningKey.KeyPurpose;
import org.junit.jupiter.api.Test;

class GroupSigningKeyTest {
    private static final GroupSecret SECRET = new GroupSecret(new byte[GroupSecret.LENGTH]);

    private static GroupSigningKey key(KeyPurpose purpose) {
        return new GroupSigningKey(SECRET, purpose);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    @Test
    void signatureFromANodeWithTheSameSecretIsValid() {
        String signature = key(KeyPurpose.HTTP_ANSWER).sign(bytes("200"), bytes("body"));
        assertThat(key(KeyPurpose.HTTP_ANSWER).isValidSignature(signature, bytes("200"), bytes("body")))
                .isTrue();
    }

    @Test
    void signatureIsInvalidIfContentPurposeOrSecretDiffers() {
        String signature = key(KeyPurpose.HTTP_ANSWER).sign(bytes("ab"), bytes("c"));
        assertThat(key(KeyPurpose.HTTP_ANSWER).isValidSignature(signature, bytes("a"), bytes("bc")))
                .isFalse();
        assertThat(key(KeyPurpose.HTTP_REQUEST).isValidSignature(signature, bytes("ab"), bytes("c")))
                .isFalse();
        byte[] other = new byte[GroupSecret.LENGTH];
        other[0] = 1;
        assertThat(new GroupSigningKey(new GroupSecret(other), KeyPurpose.HTTP_ANSWER)
                        .isValidSignature(signature, bytes("ab"), bytes("c")))
                .isFalse();
    }
}
