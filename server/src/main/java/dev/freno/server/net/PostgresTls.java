package dev.freno.server.net;

import java.security.GeneralSecurityException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.postgresql.ssl.WrappedFactory;

/** The {@code sslfactory} of PostgreSQL's driver for a {@link ServerLogin}. The driver checks the host name itself. */
public class PostgresTls extends WrappedFactory {
    /**
     * Creates the TLS socket factory for the current login. PostgreSQL's driver calls this on the thread that logs in.
     */
    public PostgresTls() throws GeneralSecurityException {
        this(ServerLogin.CURRENT.get().trust(), ServerLogin.CURRENT.get().clientKey());
    }

    protected PostgresTls(TrustManager trust, @Nullable KeyManager clientKey) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(clientKey == null ? null : new KeyManager[] {clientKey}, new TrustManager[] {trust}, null);
        factory = context.getSocketFactory();
    }
}
