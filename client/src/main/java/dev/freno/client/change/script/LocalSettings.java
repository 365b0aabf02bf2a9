package dev.freno.client.change.script;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a connection to PostgreSQL so that each of its transactions begins with {@code SET LOCAL} statements. A plain
 * {@code SET} would not do: behind PgBouncer, the next transaction can get another session, and an application gets
 * this one. In auto-commit mode, each statement gets a transaction of its own, since {@code search_path} and
 * {@code role} also decide what the catalog queries of a job find.
 *
 * <p>Confined to a thread, but for {@link Statement#cancel} and {@link Connection#abort}.
 */
final class LocalSettings implements InvocationHandler {
    private final Connection connection;
    private final String settings;
    private boolean isApplied;

    private LocalSettings(Connection connection, List<String> settings) {
        this.connection = connection;
        this.settings = String.join("; ", settings);
    }

    static Connection on(Connection connection, List<String> settings) {
        return proxy(Connection.class, new LocalSettings(connection, settings));
    }

    /** The connection that {@link #on} was given; any other connection as it is. */
    static Connection original(Connection connection) {
        return Proxy.isProxyClass(connection.getClass())
                        && Proxy.getInvocationHandler(connection) instanceof LocalSettings local
                ? local.connection
                : connection;
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(LocalSettings.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a connection is equal only to itself
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        switch (method.getName()) {
            case "equals" -> {
                return arguments != null && proxy == arguments[0];
            }
            // A rollback to a savepoint can undo the settings, too. To apply them twice does no harm.
            case "commit", "rollback", "setAutoCommit" -> isApplied = false;
            default -> {}
        }
        Object result = call(connection, method, arguments);
        return result instanceof Statement statement
                ? proxy(method.getReturnType(), (self, called, values) -> callStatement(statement, called, values))
                : result;
    }

    private @Nullable Object callStatement(Statement statement, Method method, Object @Nullable [] arguments)
            throws Throwable {
        if (!method.getName().startsWith("execute")) {
            return call(statement, method, arguments);
        }
        if (!connection.getAutoCommit()) {
            if (!isApplied) {
                SessionSettings.execute(connection, settings);
                isApplied = true;
            }
            return call(statement, method, arguments);
        }
        connection.setAutoCommit(false);
        try {
            SessionSettings.execute(connection, settings);
            statement.setFetchSize(0); // a cursor would end with the transaction
            Object result = call(statement, method, arguments);
            connection.setAutoCommit(true); // commits
            return result;
        } catch (SQLException failure) {
            try {
                connection.rollback();
                connection.setAutoCommit(true);
            } catch (SQLException lost) {
                failure.addSuppressed(lost);
            }
            throw failure;
        }
    }

    private static @Nullable Object call(Object target, Method method, Object @Nullable [] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException thrown) {
            throw thrown.getTargetException();
        }
    }
}
