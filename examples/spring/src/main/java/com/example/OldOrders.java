package com.example;

import dev.freno.spring.Throttled;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Example: deletes one chunk of old orders per call. Each call waits for freno before its transaction begins. */
@Component
public class OldOrders {
    private final JdbcClient database;

    OldOrders(JdbcClient database) {
        this.database = database;
    }

    @Throttled("mysql/main1")
    @Transactional
    public int deleteChunk() {
        return database.sql("DELETE FROM orders WHERE created < '2020-01-01' LIMIT 500")
                .update();
    }
}
