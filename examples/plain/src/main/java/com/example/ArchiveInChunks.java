package com.example;

import dev.freno.client.Freno;
import dev.freno.client.jdbc.ChunkedJob;
import java.sql.DriverManager;

/**
 * Example: moves old orders to an archive table, on MySQL, MariaDB or PostgreSQL. If the program is killed and started
 * again, it resumes from its checkpoint. Set the environment variable FRENO_STORE to a store such as mysql/main1 or
 * postgresql/orders.
 */
public final class ArchiveInChunks {

    public static void main(String[] args) throws Exception {
        Freno freno = Freno.at(System.getenv("FRENO_URL"));

        ChunkedJob.on(
                        "orders",
                        () -> DriverManager.getConnection(System.getenv("DB_URL")),
                        freno.throttler("archiver", System.getenv("FRENO_STORE")))
                .withName("archive orders of 2020")
                .withListener(System.out::println)
                .run(
                        "INSERT INTO old_orders SELECT * FROM orders WHERE created < '2021-01-01' AND {chunk}",
                        "DELETE FROM orders WHERE created < '2021-01-01' AND {chunk}");
    }
}
