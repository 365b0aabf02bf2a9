package dev.freno.cli.change;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * A proxy that reports each execution of a statement to its {@link CancellableSession}, and throws a
 * {@link GaveWayException} if the session has had to give way meanwhile. It does so even if the server reports no error,
 * because a killed {@code SLEEP()} on MySQL returns a value, and so a wrong result.
 *
 * <p>Not thread-safe.
 */
final class WatchedStatement implements InvocationHandler {
    private final CancellableSession session;
    private final Statement statement;

    /** The text of a prepared statement; null for a plain statement, whose text is an argument of {@code execute}. */
    private final @Nullable String preparedSql;

    private WatchedStatement(CancellableSession session, Statement statement, @Nullable String preparedSql) {
        this.session = session;
        this.statement = statement;
        this.preparedSql = preparedSql;
    }

    static Object wrap(CancellableSession session, Statement statement, Class<?> type, @Nullable String preparedSql) {
        return createProxy(type, new WatchedStatement(session, statement, preparedSql));
    }

    private static Object createProxy(Class<?> type, InvocationHandler handler) {
        return Proxy.newProxyInstance(WatchedStatement.class.getClassLoader(), new Class<?>[] {type}, handler);
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        Object result = method.getName().startsWith("execute")
                ? execute(method, arguments)
                : session.invokeOn(statement, method, arguments);
        // With a fetch size, the query is still running while its rows are read.
        return result instanceof ResultSet rows && statement.getFetchSize() > 0
                ? createProxy(ResultSet.class, (_, called, values) -> invokeUnlessGivingWay(rows, called, values))
                : result;
    }

    private @Nullable Object execute(Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
        String sql = preparedSql;
        if (arguments != null && arguments[0] instanceof String text) {
            sql = text;
            arguments[0] = session.markStatement(text);
        }
        session.onStatementBegun(sql == null ? "" : sql);
        SQLException failure = null;
        Object result = null;
        try {
            result = session.invokeOn(statement, method, arguments);
        } catch (SQLException failed) {
            failure = failed;
        }
        session.onStatementEnded(failure);
        if (sql != null && sql.regionMatches(true, 0, "USE", 0, "USE".length())) {
            session.readDefaultDatabase();
        }
        return result;
    }

    private @Nullable Object invokeUnlessGivingWay(
            ResultSet rows, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
        Object result;
        try {
            result = session.invokeOn(rows, method, arguments);
        } catch (SQLException failed) {
            session.throwIfGivingWay(failed);
            throw failed;
        }
        if (method.getName().equals("next")) {
            session.throwIfGivingWay(null);
        }
        return result;
    }
}
