package dev.freno.change.sql;

import java.sql.Array;
import java.sql.Blob;
import java.sql.CallableStatement;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.NClob;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLClientInfoException;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.SQLXML;
import java.sql.Savepoint;
import java.sql.Statement;
import java.sql.Struct;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The base of the connections that do something around a job's statements. A subclass overrides some of the first four
 * methods, which {@link BoundStatement} calls. All other methods only pass JDBC's calls on to the wrapped connection.
 */
public class ForwardingConnection implements Connection {
    private final Connection wrapped;

    protected ForwardingConnection(Connection wrapped) {
        this.wrapped = wrapped;
    }

    /** Returns the text to send for a statement. */
    protected String markStatement(String sql) {
        return wrapped instanceof ForwardingConnection inner ? inner.markStatement(sql) : sql;
    }

    /** Surrounds the execution of a statement. */
    protected <T> T runStatement(String sql, Statement statement, SqlCall<T> execution) throws SQLException {
        return wrapped instanceof ForwardingConnection inner
                ? inner.runStatement(sql, statement, execution)
                : call(execution);
    }

    /** Surrounds {@link ResultSet#next} for a query that is still running while its rows are read. */
    protected boolean fetchRow(ResultSet rows) throws SQLException {
        return wrapped instanceof ForwardingConnection inner ? inner.fetchRow(rows) : call(rows::next);
    }

    /** Receives each error of the driver, before the caller handles the error. */
    protected void onFailure(SQLException failure) {}

    private <T extends @Nullable Object> T call(SqlCall<T> call) throws SQLException {
        try {
            return call.run();
        } catch (SQLException failure) {
            onFailure(failure);
            throw failure;
        }
    }

    private void run(SqlCall.WithoutResult action) throws SQLException {
        try {
            action.run();
        } catch (SQLException failure) {
            onFailure(failure);
            throw failure;
        }
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        return type.isInstance(this) ? type.cast(this) : wrapped.unwrap(type);
    }

    @Override
    public boolean isWrapperFor(Class<?> type) throws SQLException {
        return type.isInstance(this) || wrapped.isWrapperFor(type);
    }

    @Override
    public Statement createStatement() throws SQLException {
        return call(wrapped::createStatement);
    }

    @Override
    public Statement createStatement(int type, int concurrency) throws SQLException {
        return call(() -> wrapped.createStatement(type, concurrency));
    }

    @Override
    public Statement createStatement(int type, int concurrency, int holdability) throws SQLException {
        return call(() -> wrapped.createStatement(type, concurrency, holdability));
    }

    @Override
    public PreparedStatement prepareStatement(String sql) throws SQLException {
        return call(() -> wrapped.prepareStatement(sql));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int generatedKeys) throws SQLException {
        return call(() -> wrapped.prepareStatement(sql, generatedKeys));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int[] columns) throws SQLException {
        return call(() -> wrapped.prepareStatement(sql, columns));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, String[] columns) throws SQLException {
        return call(() -> wrapped.prepareStatement(sql, columns));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int type, int concurrency) throws SQLException {
        return call(() -> wrapped.prepareStatement(sql, type, concurrency));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int type, int concurrency, int holdability)
            throws SQLException {
        return call(() -> wrapped.prepareStatement(sql, type, concurrency, holdability));
    }

    @Override
    public CallableStatement prepareCall(String sql) throws SQLException {
        return call(() -> wrapped.prepareCall(sql));
    }

    @Override
    public CallableStatement prepareCall(String sql, int type, int concurrency) throws SQLException {
        return call(() -> wrapped.prepareCall(sql, type, concurrency));
    }

    @Override
    public CallableStatement prepareCall(String sql, int type, int concurrency, int holdability) throws SQLException {
        return call(() -> wrapped.prepareCall(sql, type, concurrency, holdability));
    }

    @Override
    public String nativeSQL(String sql) throws SQLException {
        return call(() -> wrapped.nativeSQL(sql));
    }

    @Override
    public void setAutoCommit(boolean isOn) throws SQLException {
        run(() -> wrapped.setAutoCommit(isOn));
    }

    @Override
    public boolean getAutoCommit() throws SQLException {
        return call(wrapped::getAutoCommit);
    }

    @Override
    public void commit() throws SQLException {
        run(wrapped::commit);
    }

    @Override
    public void rollback() throws SQLException {
        run(wrapped::rollback);
    }

    @Override
    public Savepoint setSavepoint() throws SQLException {
        return call(wrapped::setSavepoint);
    }

    @Override
    public Savepoint setSavepoint(String name) throws SQLException {
        return call(() -> wrapped.setSavepoint(name));
    }

    @Override
    public void rollback(Savepoint savepoint) throws SQLException {
        run(() -> wrapped.rollback(savepoint));
    }

    @Override
    public void releaseSavepoint(Savepoint savepoint) throws SQLException {
        run(() -> wrapped.releaseSavepoint(savepoint));
    }

    @Override
    public void close() throws SQLException {
        run(wrapped::close);
    }

    @Override
    public void abort(Executor executor) throws SQLException {
        run(() -> wrapped.abort(executor));
    }

    @Override
    public boolean isClosed() throws SQLException {
        return call(wrapped::isClosed);
    }

    @Override
    public boolean isValid(int seconds) throws SQLException {
        return call(() -> wrapped.isValid(seconds));
    }

    @Override
    public DatabaseMetaData getMetaData() throws SQLException {
        return call(wrapped::getMetaData);
    }

    @Override
    public void setReadOnly(boolean isReadOnly) throws SQLException {
        run(() -> wrapped.setReadOnly(isReadOnly));
    }

    @Override
    public boolean isReadOnly() throws SQLException {
        return call(wrapped::isReadOnly);
    }

    @Override
    public void setCatalog(String catalog) throws SQLException {
        run(() -> wrapped.setCatalog(catalog));
    }

    @Override
    public String getCatalog() throws SQLException {
        return call(wrapped::getCatalog);
    }

    @Override
    public void setSchema(String schema) throws SQLException {
        run(() -> wrapped.setSchema(schema));
    }

    @Override
    public String getSchema() throws SQLException {
        return call(wrapped::getSchema);
    }

    @Override
    public void setTransactionIsolation(int level) throws SQLException {
        run(() -> wrapped.setTransactionIsolation(level));
    }

    @Override
    public int getTransactionIsolation() throws SQLException {
        return call(wrapped::getTransactionIsolation);
    }

    @Override
    public void setNetworkTimeout(Executor executor, int millis) throws SQLException {
        run(() -> wrapped.setNetworkTimeout(executor, millis));
    }

    @Override
    public int getNetworkTimeout() throws SQLException {
        return call(wrapped::getNetworkTimeout);
    }

    @Override
    public SQLWarning getWarnings() throws SQLException {
        return call(wrapped::getWarnings);
    }

    @Override
    public void clearWarnings() throws SQLException {
        run(wrapped::clearWarnings);
    }

    @Override
    public Map<String, Class<?>> getTypeMap() throws SQLException {
        return call(wrapped::getTypeMap);
    }

    @Override
    public void setTypeMap(Map<String, Class<?>> types) throws SQLException {
        run(() -> wrapped.setTypeMap(types));
    }

    @Override
    public void setHoldability(int holdability) throws SQLException {
        run(() -> wrapped.setHoldability(holdability));
    }

    @Override
    public int getHoldability() throws SQLException {
        return call(wrapped::getHoldability);
    }

    @Override
    public Clob createClob() throws SQLException {
        return call(wrapped::createClob);
    }

    @Override
    public Blob createBlob() throws SQLException {
        return call(wrapped::createBlob);
    }

    @Override
    public NClob createNClob() throws SQLException {
        return call(wrapped::createNClob);
    }

    @Override
    public SQLXML createSQLXML() throws SQLException {
        return call(wrapped::createSQLXML);
    }

    @Override
    public Array createArrayOf(String type, Object[] elements) throws SQLException {
        return call(() -> wrapped.createArrayOf(type, elements));
    }

    @Override
    public Struct createStruct(String type, Object[] attributes) throws SQLException {
        return call(() -> wrapped.createStruct(type, attributes));
    }

    @Override
    public void setClientInfo(String name, String value) throws SQLClientInfoException {
        wrapped.setClientInfo(name, value);
    }

    @Override
    public void setClientInfo(Properties properties) throws SQLClientInfoException {
        wrapped.setClientInfo(properties);
    }

    @Override
    public String getClientInfo(String name) throws SQLException {
        return call(() -> wrapped.getClientInfo(name));
    }

    @Override
    public Properties getClientInfo() throws SQLException {
        return call(wrapped::getClientInfo);
    }
}
