package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The connection options that freno recognises, and what it does with each. An option that is not listed here is
 * refused, because ignoring it could drop a protection, or make a job change another table than its author expects.
 *
 * <p>In the lists, {@code name>setting} stores an option under another name, and {@code name=value} accepts only that
 * value. Names are compared without case, hyphens and underscores.
 */
final class LoginOptions {
    /** The setting that lets a MySQL server request the password in clear text: "true" or "false". */
    static final String CLEAR_TEXT = "enable-cleartext-plugin";

    /** What freno does with a connection option. */
    enum Use {
        /** freno evaluates the option itself, for all connections. */
        OWN,
        /** The JDBC driver gets the option for all connections, including those of probes. */
        EVERY_LOGIN,
        /** The JDBC driver gets the option for the command's own sessions. The option protects no login. */
        JOB_SESSION,
        /** The option affects neither the login nor a job, or it asks for what freno always does. */
        HARMLESS
    }

    /**
     * A connection option that freno recognises.
     *
     * @param name the option as its client's manual spells it, with {@code =value} if only that value is recognised
     * @param setting the key in {@link DatabaseUrl#settings}
     * @param isOfClient whether psql, mysql or mariadb has this option, and not only a driver or a framework
     */
    record KnownOption(String name, String setting, Use use, boolean isOfClient) {}

    /** The options of pools, of idle connections, and of the types of a programming language. */
    private static final String OF_FRAMEWORKS = """
            adapter autoReconnect characterEncoding charset connection_limit conn_max_age encoding max_connections
            min_connections pgbouncer pool pool_size pool_timeout prepared_statements reconnect serverVersion
            serverTimezone statement_cache_size useUnicode zeroDateTimeBehavior""";

    /** The options of libpq that neither database needs from freno, and that frameworks add to any address. */
    private static final String HARMLESS_IN_LIBPQ = """
            client_encoding fallback_application_name keepalives keepalives_count keepalives_idle keepalives_interval
            load_balance_hosts sslcompression tcp_user_timeout target_session_attrs=any target_session_attrs=primary
            target_session_attrs=read-write gssencmode=disable gssencmode=prefer""";

    private static final LoginOptions POSTGRESQL = new LoginOptions()
            .addOfClient(Use.OWN, """
                    host hostaddr port dbname user password passfile service connect_timeout>connectTimeout sslmode
                    requiressl>sslmode sslrootcert sslcrl sslcrldir sslcert sslkey sslpassword sslcertmode=disable
                    sslcertmode=allow sslsni ssl_min_protocol_version ssl_max_protocol_version""")
            .addOfClient(Use.EVERY_LOGIN, """
                    require_auth>requireAuth channel_binding>channelBinding sslnegotiation>sslNegotiation
                    krbsrvname>kerberosServerName gsslib""")
            .addOfClient(Use.JOB_SESSION, "options application_name>ApplicationName")
            .addOfClient(Use.HARMLESS, HARMLESS_IN_LIBPQ)
            .addOfClient(Use.HARMLESS, "gssdelegation=0 min_protocol_version=3.0 max_protocol_version")
            .addOfDrivers(Use.OWN, "database>dbname ssl>sslmode loginTimeout")
            .addOfDrivers(Use.EVERY_LOGIN, """
                    kerberosServerName gssUseDefaultCreds jaasApplicationName jaasLogin protocolVersion
                    scramMaxIterations sspiServiceClass useSpnego""")
            .addOfDrivers(Use.JOB_SESSION, """
                    appname>ApplicationName schema>currentSchema search_path>currentSchema currentSchema adaptiveFetch
                    adaptiveFetchMaximum adaptiveFetchMinimum allowEncodingChanges assumeMinServerVersion autosave
                    binaryTransfer binaryTransferDisable binaryTransferEnable cancelSignalTimeout cleanupSavepoints
                    convertBooleanToNumeric databaseMetadataCacheFields databaseMetadataCacheFieldsMiB
                    defaultRowFetchSize disableColumnSanitiser escapeSyntaxCallMode flushCacheOnDdl
                    groupStartupParameters hideUnprivilegedObjects logServerErrorDetail maxResultBuffer
                    maxSendBufferSize preferQueryMode preparedStatementCacheQueries preparedStatementCacheSizeMiB
                    prepareThreshold queryTimeout quoteReturningIdentifiers readOnly readOnlyMode receiveBufferSize
                    reWriteBatchedInserts reWriteBatchedInsertsSize sendBufferSize socketTimeout sslResponseTimeout
                    stringtype tcpKeepAlive tcpNoDelay unknownLength""")
            .addOfDrivers(Use.HARMLESS, OF_FRAMEWORKS)
            .addOfDrivers(Use.HARMLESS, """
                    gssencmode=allow gssResponseTimeout hostRecheckSeconds loggerFile loggerLevel logUnclosedConnections
                    pemKeyAlgorithm""");

    private static final LoginOptions MYSQL = new LoginOptions()
            .addOfClient(Use.OWN, """
                    host port socket protocol database>dbname user password password1>password ssl ssl-mode>sslMode
                    ssl-verify-server-cert ssl-ca>serverSslCert ssl-capath>sslcapath ssl-crl>sslcrl
                    ssl-crlpath>sslcrldir ssl-cert>mysqlcert ssl-key>mysqlkey ssl-passphrase>mysqlkeypassword
                    tls-version enable-cleartext-plugin connect-timeout>connectTimeout""")
            .addOfClient(
                    Use.EVERY_LOGIN,
                    "get-server-public-key>allowPublicKeyRetrieval server-public-key-path>serverRsaPublicKeyFile")
            .addOfClient(Use.JOB_SESSION, "init-command>initSql")
            .addOfClient(Use.HARMLESS, """
                    abort-source-on-error auto-rehash auto-vertical-output batch binary-as-hex binary-mode
                    character-sets-dir column-names column-type-info commands comments compress compression-algorithms
                    connect-expired-password debug debug-check debug-info default-auth default-character-set delimiter
                    execute force help histignore html i-am-a-dummy ignore-spaces line-numbers load-data-local-dir
                    local-infile max-allowed-packet max-join-size named-commands net-buffer-length no-auto-rehash no-beep
                    one-database pager plugin-dir print-query-on-error progress-reports prompt quick
                    quick-max-column-width raw reconnect safe-updates sandbox secure-auth select-limit server-arg
                    show-warnings sigint-ignore silent ssl-fips-mode=off ssl-session-data
                    ssl-session-data-continue-on-failed-reuse syslog system-command table tee telemetry-client unbuffered
                    verbose version vertical wait xml zstd-compression-level""")
            .addOfDrivers(Use.OWN, """
                    dbname localSocket>socket socketPath>socket unix_socket>socket useSSL>ssl serverSslCert trustStore
                    trustStorePassword keyStore keyStorePassword keyPassword enabledSslProtocolSuites>tls-version
                    fallbackToSystemTrustStore mysqlcert mysqlkey mysqlkeypassword""")
            .addOfDrivers(Use.EVERY_LOGIN, """
                    allowPublicKeyRetrieval serverRsaPublicKeyFile restrictedAuth enabledSslCipherSuites credentialType
                    servicePrincipalName""")
            .addOfDrivers(Use.JOB_SESSION, """
                    initSql allowMultiQueries autocommit blankTableNameMeta cacheCodecs cachePrepStmts
                    connectionAttributes connectionCollation connectionTimeZone createDatabaseIfNotExist defaultFetchSize
                    disablePipeline disconnectOnExpiredPasswords dumpQueriesOnException forceConnectionTimeZoneToSession
                    galeraAllowedState geometryDefaultType includeInnodbStatusInDeadlockExceptions
                    includeThreadDumpInDeadlockExceptions jdbcCompliantTruncation maxQuerySizeToLog metaExportedKeys
                    nullDatabaseMeansCurrent oldModeNoPrecisionTimestamp permitNoResults prepStmtCacheSize
                    preserveInstants returnMultiValuesGeneratedIds rewriteBatchedStatements sessionVariables
                    socketTimeout tcpAbortiveClose tcpKeepAlive tcpKeepCount tcpKeepIdle tcpKeepInterval timezone
                    tinyInt1isBit transactionIsolation transactionReplay transactionReplaySize transformedBitIsBoolean
                    useAffectedRows useBulkStmts useBulkStmtsForInserts useCatalogTerm useCompression
                    useLocalSessionState useMysqlMetadata useReadAheadInput useResetConnection useServerPrepStmts
                    uuidAsString yearIsDateType""")
            .addOfDrivers(Use.HARMLESS, OF_FRAMEWORKS)
            .addOfDrivers(Use.HARMLESS, HARMLESS_IN_LIBPQ)
            .addOfDrivers(Use.HARMLESS, """
                    allowLocalInfile fallbackToSystemKeyStore keyStoreType trustStoreType maxIdleTime maxPoolSize
                    minPoolSize permitRedirect=false pinGlobalTxToPhysicalConnection poolName poolValidMinDelay
                    registerJmxPool retriesAllDown""");

    private final Map<String, KnownOption> byNormalizedName = new LinkedHashMap<>();

    private LoginOptions() {}

    static LoginOptions of(DatabaseProduct kind) {
        return kind == DatabaseProduct.MYSQL ? MYSQL : POSTGRESQL;
    }

    private LoginOptions addOfClient(Use use, String names) {
        return add(use, names, true);
    }

    private LoginOptions addOfDrivers(Use use, String names) {
        return add(use, names, false);
    }

    private LoginOptions add(Use use, String names, boolean isOfClient) {
        for (String entry : names.split("\\s+", -1)) {
            String[] parts = entry.split(">", 2);
            String setting = parts.length == 2 ? parts[1] : entry.split("=", 2)[0];
            byNormalizedName.putIfAbsent(normalize(parts[0]), new KnownOption(parts[0], setting, use, isOfClient));
        }
        return this;
    }

    static String normalize(String name) {
        return name.toLowerCase(Locale.ROOT).replace("-", "").replace("_", "");
    }

    /** Returns how freno handles an option with this value; null if freno must refuse it. */
    @Nullable KnownOption find(String name, String value) {
        KnownOption anyValue = name.contains("=") ? null : byNormalizedName.get(normalize(name));
        return anyValue != null ? anyValue : byNormalizedName.get(normalize(name + "=" + value));
    }

    Collection<KnownOption> all() {
        return byNormalizedName.values();
    }

    /** Returns the name under which users know a setting, such as {@code ssl-ca} for {@code serverSslCert}. */
    String clientName(String setting) {
        return all().stream()
                .filter(option -> option.setting().equals(setting))
                .map(option -> option.name().replaceFirst("=.*", ""))
                .findFirst()
                .orElse(setting);
    }

    /** Returns the keys in {@link DatabaseUrl#settings} of the options with one use. */
    List<String> settingsFor(Use use) {
        return all().stream()
                .filter(option -> option.use() == use)
                .map(KnownOption::setting)
                .toList();
    }
}
