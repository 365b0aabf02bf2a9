package dev.freno.site;

import java.util.List;

/**
 * A page of the manual's website.
 *
 * @param chapter the chapter under which the page is listed in the navigation
 * @param file the page's source file, relative to the checkout
 * @param label the short title for the navigation
 */
record ManualPage(String chapter, String file, String label) {
    static final String START = "README.md";

    /** The OpenAPI description of freno's HTTP routes, from which the page "All routes" is generated. */
    static final String ROUTES = "docs/openapi.yaml";

    /** The placeholder for the node's root URL in links. Each page replaces the placeholder with a relative path. */
    static final String NODE = "@/";

    /** All pages of the manual, in the order of the navigation. */
    static final List<ManualPage> ALL = List.of(
            new ManualPage("Start here", START, "What freno does"),
            new ManualPage("Start here", "docs/start.md", "Quick start"),
            new ManualPage("Start here", "docs/glossary.md", "Glossary"),
            new ManualPage("Write jobs", "docs/change.md", "Change many rows"),
            new ManualPage("Write jobs", "docs/change-guarantees.md", "Guarantees of a job"),
            new ManualPage("Write jobs", "docs/logins.md", "Logins"),
            new ManualPage("Write jobs", "docs/clients.md", "Ask from a job"),
            new ManualPage("Write jobs", "docs/tools.md", "Queues and tools"),
            new ManualPage("Write jobs", "docs/java.md", "Java"),
            new ManualPage("Write jobs", "docs/http.md", "HTTP"),
            new ManualPage("Write jobs", ROUTES, "All routes"),
            new ManualPage("On call", "docs/on-call.md", "Questions and alerts"),
            new ManualPage("On call", "docs/messages.md", "Messages"),
            new ManualPage("On call", "docs/writers.md", "Who writes without asking?"),
            new ManualPage("On call", "docs/commands.md", "Commands"),
            new ManualPage("Run freno", "docs/installing.md", "Installing"),
            new ManualPage("Run freno", "docs/high-availability.md", "Three nodes"),
            new ManualPage("Run freno", "docs/mysql-backend.md", "MySQL backend"),
            new ManualPage("Run freno", "docs/security.md", "Security"),
            new ManualPage("Run freno", "docs/alerts.md", "Alerts and chat"),
            new ManualPage("Run freno", "docs/metrics.md", "Metrics"),
            new ManualPage("Databases", "docs/databases.md", "What freno does to them"),
            new ManualPage("Databases", "docs/lag.md", "How it measures lag"),
            new ManualPage("Databases", "docs/mysql.md", "MySQL and MariaDB"),
            new ManualPage("Databases", "docs/postgresql.md", "PostgreSQL"),
            new ManualPage("Databases", "docs/hosts.md", "Where hosts come from"),
            new ManualPage("Databases", "docs/signals.md", "Further metrics"),
            new ManualPage("Look up", "docs/statements.md", "Statements"),
            new ManualPage("Look up", "docs/limits.md", "Limits"),
            new ManualPage("Look up", "docs/configuration.md", "Configuration"),
            new ManualPage("Look up", "docs/migrating.md", "From the original"),
            new ManualPage("Look up", "docs/compatibility.md", "All differences"),
            new ManualPage("Look up", "docs/performance.md", "Performance"),
            new ManualPage("Look up", "docs/architecture.md", "How it is built"));

    /** Returns the last segment of the page's URL. The start page is an exception, and is served at /docs. */
    String urlSlug() {
        return file.equals(ROUTES) ? "routes" : file.replaceAll(".*/|\\.\\w+$", "");
    }

    String url() {
        return NODE + (file.equals(START) ? "docs" : "docs/" + urlSlug());
    }
}
