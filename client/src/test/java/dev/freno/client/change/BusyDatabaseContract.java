package dev.freno.client.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.client.change.plan.Task;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Jobs on tables that an application writes to between their chunks. */
abstract class BusyDatabaseContract extends BusyDatabase implements KeylessTableContract {
    @Override
    public BusyDatabase database() {
        return this;
    }

    void createCartsAndOrders() throws SQLException {
        sql(
                "CREATE TABLE carts (id INT PRIMARY KEY)",
                "CREATE TABLE orders (id INT PRIMARY KEY, cart_id INT,"
                        + " FOREIGN KEY (cart_id) REFERENCES carts (id) ON DELETE CASCADE)",
                "INSERT INTO carts SELECT n FROM numbers");
    }

    /** Carts that were ordered while the job ran were deleted, and the cascade deleted their orders. */
    @Test
    void delete_whenARowIsInUseAgain_keepsTheRow() throws SQLException {
        createCartsAndOrders();
        ChangeJob job = run(new Task.Delete("carts", "id NOT IN (SELECT cart_id FROM orders)", null));
        firstChunk(job);
        sql("INSERT INTO orders SELECT id, id FROM carts ORDER BY id DESC LIMIT 10");

        finish(job);

        assertThat(count("orders")).isEqualTo(10);
        assertThat(count("carts")).isEqualTo(10);
    }

    /** The SET statements were dropped, and the whole column became NULL. */
    @Test
    void statements_whenASetWouldBeDropped_areRefused() throws SQLException {
        sql("CREATE TABLE notes (id INT PRIMARY KEY, body VARCHAR(9))", "INSERT INTO notes VALUES (1, 'old')");
        String set = this instanceof BusyDatabasePostgresIT ? "SET search_path = other" : "SET @body = 'new'";
        Task task = new Task.Statements(null, List.of(set + "; UPDATE notes SET body = NULL WHERE {chunk}"));

        assertThatIllegalArgumentException().isThrownBy(() -> finish(run(task))).withMessageContaining(set);

        assertThat(count("notes WHERE body = 'old'")).isOne();
    }

    /** The cascade deleted the orders of the moved carts, and no table had a copy. */
    @Test
    void move_whenChildrenWouldBeDeleted_isRefused() throws SQLException {
        createCartsAndOrders();
        sql("CREATE TABLE old_carts (id INT)", "INSERT INTO orders VALUES (1, 900)");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> finish(run(new Task.Delete("carts", "id > 500", "old_carts"))))
                .withMessageContaining("INSERT INTO old_orders");

        assertThat(count("carts")).isEqualTo(1_000);
        assertThat(finish(run(new Task.Delete("carts", "id <= 500", "old_carts")))
                        .changed())
                .isEqualTo(500);
    }

    /** The last line said that the same command continues. That command changed the first rows a second time. */
    @Test
    void update_withoutTheRightToCreateACheckpoint_cannotResume() throws SQLException {
        sql(
                "CREATE TABLE counters (id INT PRIMARY KEY, n INT)",
                "INSERT INTO counters SELECT n, 0 FROM numbers",
                "GRANT SELECT, UPDATE ON counters TO busy_job");
        ChangeJob job = run(new Task.Update("counters", "n = n + 1", "true"), as(JOB));

        firstChunk(job);

        assertThat(job.canResume()).isFalse();
    }
}
