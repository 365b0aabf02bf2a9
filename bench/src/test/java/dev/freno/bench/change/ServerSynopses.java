package dev.freno.bench.change;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads the keywords of each statement's synopsis from {@code psql}'s help, or from {@code mysql.help_topic}. */
final class ServerSynopses {
    private static final Pattern KEYWORD = Pattern.compile("\\b[A-Z][A-Z_]+\\b");

    /** The help topics of MySQL and MariaDB, and the statement in which a case has to use their keywords. */
    private static final Map<String, String> STATEMENTS_BY_TOPIC = Map.of(
            "DELETE", "DELETE",
            "UPDATE", "UPDATE",
            "INSERT", "INSERT",
            "INSERT SELECT", "INSERT",
            "REPLACE", "REPLACE",
            "SELECT", "SELECT",
            "JOIN", "SELECT",
            "JOIN Syntax", "SELECT",
            "EXCEPT", "SELECT",
            "WITH", "SELECT");

    /** A line of a help topic that is grammar: it has brackets or braces, or is an alternative. */
    private static final Pattern GRAMMAR = Pattern.compile("[\\[{]|^ +\\| ");

    /** A line with brackets that is no grammar: a link, a sentence with code in it, or an example. */
    private static final Pattern PROSE =
            Pattern.compile("HELP|http|]\\(|^\\S+ [a-z]+ [a-z]+ [a-z]+|[a-z][.,] [A-Za-z]+ [a-z]+ |]\\.");

    private ServerSynopses() {}

    /** Returns the keywords by statement; empty if the server was installed without its help texts. */
    static Map<String, Set<String>> readKeywords(TestDatabaseServer server) throws SQLException, IOException {
        return server.product() == DatabaseProduct.POSTGRESQL ? readPsqlHelp(server) : readHelpTopics(server);
    }

    static Set<String> findKeywords(String text) {
        return KEYWORD.matcher(text).results().map(MatchResult::group).collect(Collectors.toCollection(TreeSet::new));
    }

    private static Map<String, Set<String>> readPsqlHelp(TestDatabaseServer server) throws SQLException, IOException {
        Path psql = Path.of(server.jobDatabase()
                        .queryRows("select setting from pg_config where name = 'BINDIR'")
                        .getFirst()
                        .columnValue("setting"))
                .resolve("psql");
        Map<String, Set<String>> keywords = new TreeMap<>();
        if (!Files.isExecutable(psql)) {
            return keywords;
        }
        String url = "postgresql://" + TestAccount.OWNER.userName() + "@" + server.address() + "/shop?sslmode=disable";
        for (String statement : List.of("DELETE", "UPDATE", "INSERT", "SELECT")) {
            ProcessBuilder command = new ProcessBuilder(psql.toString(), "-X", "-w", "-c", "\\h " + statement, url);
            command.environment().put("LC_ALL", "C");
            Process process = command.redirectErrorStream(true).start();
            String help = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!help.contains("Syntax:")) {
                throw new IOException("psql has printed no synopsis: " + help);
            }
            // "\h SELECT" goes on with SELECT INTO, which is another statement.
            keywords.put(statement, findKeywords(help.split("Syntax:|URL:", -1)[1]));
        }
        return keywords;
    }

    private static Map<String, Set<String>> readHelpTopics(TestDatabaseServer server) throws SQLException {
        Map<String, Set<String>> keywords = new TreeMap<>();
        for (TableRow topic : server.jobDatabase()
                .queryRows("select name, description from mysql.help_topic where name in ('"
                        + String.join("', '", STATEMENTS_BY_TOPIC.keySet()) + "')")) {
            Set<String> found =
                    keywords.computeIfAbsent(STATEMENTS_BY_TOPIC.get(topic.columnValue("name")), _ -> new TreeSet<>());
            topic.columnValue("description")
                    .lines()
                    .filter(line ->
                            GRAMMAR.matcher(line).find() && !PROSE.matcher(line).find())
                    .forEach(line -> found.addAll(findKeywords(line)));
        }
        return keywords;
    }
}
