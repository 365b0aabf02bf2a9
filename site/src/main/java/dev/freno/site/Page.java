package dev.freno.site;

import java.util.List;

/**
 * A page of the manual's website.
 *
 * @param chapter the chapter under which the page is listed in the navigation
 * @param file the page's source file, relative to the checkout
 * @param label the short title for the navigation
 */
record Page(String chapter, String file, String label) {
    static final String START = "README.md";

    /** The OpenAPI description of freno's HTTP routes, from which the page "All routes" is generated. */
    static final String ROUTES = "docs/openapi.yaml";

    /** The placeholder for the node's root URL in links. Each page replaces the placeholder with a relative path. */
    static final String NODE = "@/";

    /** All pages of the manual, in the order of the navigation. */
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

    /** Returns the last segment of the page's URL. The start page is an exception, and is served at /docs. */
    String urlName() {
        return file.equals(ROUTES) ? "routes" : file.replaceAll(".*/|\\.\\w+$", "");
    }

    String url() {
        return NODE + (file.equals(START) ? "docs" : "docs/" + urlName());
    }
}
