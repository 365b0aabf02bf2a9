package dev.freno.change.script;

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
 * Wraps a PostgreSQL connection so that each transaction begins with the script's {@code SET LOCAL} statements. A
 * session-level {@code SET} is unsafe behind PgBouncer, where the job's next transaction can get a different session,
 * and an application can inherit the settings. In auto-commit mode, each statement is wrapped in a transaction, because
 * {@code search_path} and {@code role} also affect the job's catalog queries.
 *
 * <p>Not thread-safe, except for {@link Statement#cancel} and {@link Connection#abort}.
 */
final class SetLocalConnectionProxy implements InvocationHandler {
    private final Connection connection;
    private final String settings;
    private boolean isApplied;

    private SetLocalConnectionProxy(Connection connection, List<String> settings) {
        this.connection = connection;
        this.settings = String.join("; ", settings);
    }

    static Connection wrap(Connection connection, List<String> settings) {
        return createProxy(Connection.class, new SetLocalConnectionProxy(connection, settings));
    }

    /** Returns the underlying connection of a {@code SET LOCAL} wrapper. Any other connection is returned unchanged. */
    static Connection unwrapConnection(Connection connection) {
        return Proxy.isProxyClass(connection.getClass())
                        && Proxy.getInvocationHandler(connection) instanceof SetLocalConnectionProxy local
                ? local.connection
                : connection;
    }

    private static <T> T createProxy(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(SetLocalConnectionProxy.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Override
    // Comparing references is intended, because a connection is equal only to itself.
    @SuppressWarnings("ReferenceEquality")
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        switch (method.getName()) {
            case "equals" -> {
                return arguments != null && proxy == arguments[0];
            }
            // Apply the settings again after the transaction ends. A rollback to a savepoint can also undo SET LOCAL,
            // and applying the settings twice is harmless.
            case "commit", "rollback", "setAutoCommit" -> isApplied = false;
            default -> {}
        }
        Object result = invokeOnDelegate(connection, method, arguments);
        return result instanceof Statement statement
                ? createProxy(
                        method.getReturnType(), (self, called, values) -> invokeOnStatement(statement, called, values))
                : result;
    }

    private @Nullable Object invokeOnStatement(Statement statement, Method method, Object @Nullable [] arguments)
            throws Throwable {
        if (!method.getName().startsWith("execute")) {
            return invokeOnDelegate(statement, method, arguments);
        }
        if (!connection.getAutoCommit()) {
            if (!isApplied) {
                SessionSettings.execute(connection, settings);
                isApplied = true;
            }
            return invokeOnDelegate(statement, method, arguments);
        }
        connection.setAutoCommit(false);
        try {
            SessionSettings.execute(connection, settings);
            statement.setFetchSize(0); // Fetch all rows at once, because a cursor would be closed by the commit below.
            Object result = invokeOnDelegate(statement, method, arguments);
            connection.setAutoCommit(true); // Turning auto-commit on commits the transaction.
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

    private static @Nullable Object invokeOnDelegate(Object target, Method method, Object @Nullable [] arguments)
            throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException thrown) {
            throw thrown.getTargetException();
        }
    }
}
