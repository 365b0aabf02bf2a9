package dev.freno.cli.login;

import dev.freno.server.config.TlsSettings;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Opens the command line's JDBC connections to PostgreSQL. */
final class PostgresSessions {
    /** Extracts the date order from the error with which PostgreSQL's driver rejects any {@code DateStyle} but ISO. */
    private static final Pattern OTHER_DATE_STYLE = Pattern.compile("(SQL|Postgres|German), (?<order>DMY|MDY|YMD)");

    private PostgresSessions() {}

    /** Opens a PostgreSQL connection. The address must name a single server. */
    static Connection open(DatabaseUrl url) throws SQLException {
        Properties options = new Properties();
        options.setProperty("user", url.user());
        options.setProperty("password", url.password());
        options.setProperty("connectTimeout", Long.toString(Database.CONNECT_TIMEOUT.toSeconds()));
        options.setProperty("ApplicationName", url.applicationName());
        // Use no named prepared statements, because behind a pooler the next transaction may get another backend.
        options.setProperty("prepareThreshold", "0");
        options.putAll(url.driverOptions());
        if (url.tlsMode() == TlsSettings.Mode.DISABLED) {
            options.setProperty("sslmode", "disable");
        }
        StartupParameterFilter.install(options);
        RedirectedSocket.addTargetToDriverOptions(options, url);
        TlsFiles.of(url).addToDriverOptions(options);
        String database = URLEncoder.encode(url.database(), StandardCharsets.UTF_8);
        try {
            return DriverManager.getConnection("jdbc:postgresql://" + url.server() + "/" + database, options);
        } catch (SQLException refused) {
            throw clarifyError(refused, url);
        }
    }

    private static SQLException clarifyError(SQLException refused, DatabaseUrl url) {
        if (url.socket() != null && DatabaseServerFinder.isUnreachable(refused) && refused.getCause() != null) {
            // For a Unix socket, the driver's message would wrongly name localhost and advise checking TCP/IP.
            return new SQLException(
                    "cannot connect to " + refused.getCause().getMessage(), refused.getSQLState(), refused);
        }
        Matcher style = OTHER_DATE_STYLE.matcher(String.valueOf(refused.getMessage()));
        if (!style.find()) {
            return refused;
        }
        return new SQLException(
                "DateStyle is '" + style.group() + "' for '" + url.user()
                        + "', and freno can only write dates in the style ISO. If that is right for this job, set"
                        + " PGDATESTYLE='ISO, " + style.group("order") + "'",
                refused);
    }
}
