package com.example;

import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.stereotype.Component;

/** Example: calls {@link OldOrders#deleteChunk} in a loop until no old orders are left. */
@Component
public class Purge implements ApplicationRunner {
    private final OldOrders orders;

    Purge(OldOrders orders) {
        this.orders = orders;
    }

    @Override
    public void run(ApplicationArguments arguments) {
        int all = 0;
        for (int deleted = orders.deleteChunk(); deleted > 0; deleted = orders.deleteChunk()) {
            all += deleted;
        }
        System.out.println("purged " + all + " orders");
    }
}
