package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Certificates and revocation lists that {@code openssl} makes, as an administrator would. */
record LoginTestCertificates(Path directory) {
    /** The server's certificate is only for 127.0.0.1, so the host {@code localhost} fails a check of the name. */
    private static final String SCRIPT = """
            set -e; cd "$0"
            key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
            for name in ca other; do openssl req -x509 $key -keyout $name.key -out $name.pem -subj /CN=$name -days 2; done
            echo subjectAltName=IP:127.0.0.1 >extensions
            for name in server certified; do
              openssl req $key -keyout $name.key -out $name.csr -subj /CN=$name
              openssl x509 -req -in $name.csr -CA ca.pem -CAkey ca.key -days 2 -out $name.pem -extfile extensions
            done
            printf '[ca]\\ndefault_ca=d\\n[d]\\ndatabase=index\\ndefault_md=sha256\\ndefault_crl_days=2\\n' >ca.cnf; : >index
            openssl ca -config ca.cnf -keyfile ca.key -cert ca.pem -gencrl -out empty.crl
            openssl ca -config ca.cnf -keyfile other.key -cert other.pem -gencrl -out other.crl
            openssl ca -config ca.cnf -keyfile ca.key -cert ca.pem -revoke server.pem
            openssl ca -config ca.cnf -keyfile ca.key -cert ca.pem -gencrl -out revoked.crl
            for file in ca.pem other.pem empty.crl revoked.crl; do mkdir $file.d; cp $file $file.d; openssl rehash $file.d; done
            openssl genrsa 2048 | openssl rsa -pubout -out other-rsa.pem
            chmod -R a+rX .; chmod 600 certified.key
            """;

    static LoginTestCertificates create(Path directory) {
        try (ChildProcess openssl =
                ChildProcess.start(List.of("sh", "-c", SCRIPT, directory.toString()), directory.resolve("log"))) {
            assertThat(openssl.awaitSuccessfulExit(Duration.ofMinutes(2)))
                    .as(openssl.logTail())
                    .isTrue();
        }
        return new LoginTestCertificates(directory);
    }

    Path file(String name) {
        return directory.resolve(name);
    }
}
