package dev.freno.site;

import java.util.List;

/**
 * A page of the site.
 *
 * @param chapter what it belongs to
 * @param file what it is made from, relative to the checkout
 * @param label short, for the list of pages
 */
record Page(String chapter, String file, String label) {
    static final String START = "README.md";

    /** The description of the routes; its page is made from it. */
    static final String ROUTES = "docs/openapi.yaml";

    /** Begins each address within the node; in its place comes how to get there from a page. */
    static final String NODE = "@/";

    /** In their order for readers. */
    static final List<Page> ALL = List.of(
            new Page("Start here", START, "What freno does"),
            new Page("Start here", "docs/start.md", "Quick start"),
            new Page("Start here", "docs/glossary.md", "Glossary"),
            new Page("Write jobs", "docs/change.md", "Change many rows"),
            new Page("Write jobs", "docs/change-guarantees.md", "Guarantees of a job"),
            new Page("Write jobs", "docs/logins.md", "Logins"),
            new Page("Write jobs", "docs/clients.md", "Ask from a job"),
            new Page("Write jobs", "docs/tools.md", "Queues and tools"),
            new Page("Write jobs", "docs/java.md", "Java"),
            new Page("Write jobs", "docs/http.md", "HTTP"),
            new Page("Write jobs", ROUTES, "All routes"),
            new Page("On call", "docs/on-call.md", "Questions and alerts"),
            new Page("On call", "docs/messages.md", "Messages"),
            new Page("On call", "docs/writers.md", "Who writes without asking?"),
            new Page("On call", "docs/commands.md", "Commands"),
            new Page("Run freno", "docs/installing.md", "Installing"),
            new Page("Run freno", "docs/high-availability.md", "Three nodes"),
            new Page("Run freno", "docs/mysql-backend.md", "MySQL backend"),
            new Page("Run freno", "docs/security.md", "Security"),
            new Page("Run freno", "docs/alerts.md", "Alerts and chat"),
            new Page("Run freno", "docs/metrics.md", "Metrics"),
            new Page("Databases", "docs/databases.md", "What freno does to them"),
            new Page("Databases", "docs/lag.md", "How it measures lag"),
            new Page("Databases", "docs/mysql.md", "MySQL and MariaDB"),
            new Page("Databases", "docs/postgresql.md", "PostgreSQL"),
            new Page("Databases", "docs/hosts.md", "Where hosts come from"),
            new Page("Databases", "docs/signals.md", "Further metrics"),
            new Page("Look up", "docs/configuration.md", "Configuration"),
            new Page("Look up", "docs/migrating.md", "From the original"),
            new Page("Look up", "docs/compatibility.md", "All differences"),
            new Page("Look up", "docs/performance.md", "Performance"),
            new Page("Look up", "docs/architecture.md", "How it is built"));

    /** The last segment of its address; that of the first page is another one. */
    String name() {
        return file.equals(ROUTES) ? "routes" : file.replaceAll(".*/|\\.\\w+$", "");
    }

    String address() {
        return NODE + (file.equals(START) ? "docs" : "docs/" + name());
    }
}
