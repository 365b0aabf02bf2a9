package dev.freno.server.net;

import java.util.AbstractList;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The column names of a wide result, which remember where each name was found. {@code SHOW REPLICA STATUS} has some 60
 * columns, and a probe looks up as many names. All results with the same columns share one instance. Thread-safe.
 */
final class ColumnNames extends AbstractList<String> implements RandomAccess {
    /** To scan fewer names is quicker than to find the shared instance. */
    private static final int MIN_COLUMNS = 16;

    static final int MAX_COLUMNS = 200;

    /** Each version of a server can have its own columns. */
    static final int MAX_SHARED = 64;

    private static final Map<List<String>, ColumnNames> SHARED = new ConcurrentHashMap<>();

    private final List<String> names;
    private final Map<String, Integer> indexesByName = new ConcurrentHashMap<>();

    private ColumnNames(List<String> names) {
        this.names = List.copyOf(names);
    }

    /** Returns the shared instance that equals these names, or the names themselves if they are too few or too many. */
    static List<String> share(List<String> names) {
        if (names instanceof ColumnNames || names.size() < MIN_COLUMNS || names.size() > MAX_COLUMNS) {
            return names;
        }
        ColumnNames shared = SHARED.get(names);
        if (shared == null) {
            if (SHARED.size() >= MAX_SHARED) {
                SHARED.clear();
            }
            shared = new ColumnNames(names);
            SHARED.put(shared.names, shared);
        }
        return shared;
    }

    /** Returns the index of the first column with this name, ignoring case; -1 if there is none. */
    static int findColumn(List<String> columns, String name) {
        if (!(columns instanceof ColumnNames shared)) {
            return scan(columns, name);
        }
        Integer index = shared.indexesByName.get(name);
        if (index == null) {
            index = scan(shared.names, name);
            shared.indexesByName.put(name, index);
        }
        return index;
    }

    private static int scan(List<String> columns, String name) {
        for (int i = 0; i < columns.size(); i++) {
            if (columns.get(i).equalsIgnoreCase(name)) {
                return i;
            }
        }
        return -1;
    }

    @Override
    public String get(int index) {
        return names.get(index);
    }

    @Override
    public int size() {
        return names.size();
    }
}
