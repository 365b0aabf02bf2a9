package dev.freno.spring;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code freno.*} properties, which configure the freno client.
 *
 * @param url the address of a freno node, such as http://freno.example.com:9777, or several nodes of one group,
 *     separated by commas
 * @param app the app name for throttled methods that do not specify one; by default spring.application.name
 * @param token the bearer token to log in with
 * @param user the user name to log in with, if no token is set
 * @param password the password of that user
 * @param sslBundle the SSL bundle to use for https
 * @param timeout the timeout for a node's response
 * @param failOpenAfter the duration of a freno outage after which apps may write anyway; never, if not set
 */
@ConfigurationProperties("freno")
public record FrenoProperties(
        @DefaultValue List<String> url,
        @Nullable String app,
        @Nullable String token,
        @Nullable String user,
        @Nullable String password,
        @Nullable String sslBundle,
        @DefaultValue("2s") Duration timeout,
        @Nullable Duration failOpenAfter) {

    /** Returns the addresses of the freno nodes, without credentials. */
    @Override
    public String toString() {
        return "freno at "
                + url.stream()
                        .map(node -> node.replaceFirst("^(\\w+://)?.*@", "$1"))
                        .toList();
    }
}
