package dev.freno.change.checkpoint;

import dev.freno.change.checkpoint.Checkpoint.State;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableRowCount;
import java.math.BigInteger;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a {@link Checkpoint} and its row in {@code freno_jobs}.
 *
 * <p>The table still has the columns of release 1.1, because accounts that use the table often lack the {@code ALTER}
 * privilege, and because a new column would stop logical replication. Newer fields are stored in the column
 * {@code ends_at} as named values, such as {@code state=RUNNING&run=k3x&end=400000}. The reader ignores unknown
 * names, such as those of the sample of rows that releases before 2.0 have stored. {@link JobText} has the
 * column {@code work}, and the number of the format. {@link OldCheckpoints} reads the earlier formats.
 */
final class CheckpointFormat {
    private static final String FIRST_VALUE = "state=";

    /** The column values of a checkpoint's row in {@code freno_jobs}. */
    record Row(
            String name,
            @Nullable String doneTo,
            String endsAt,
            long about,
            long chunks,
            long seen,
            long changed,
            boolean finished) {}

    private CheckpointFormat() {}

    static Row encode(String name, Checkpoint checkpoint) {
        JobPosition position = checkpoint.position();
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("state", checkpoint.state());
        values.put("run", checkpoint.runId());
        values.put("key", checkpoint.keyColumns());
        values.put("key_order", checkpoint.keyOrder());
        values.put("end", position.end());
        values.put("can_start_over", checkpoint.canStartOver());
        values.put("reported", checkpoint.reportedMicros());
        values.put("kept", position.kept());
        values.put(
                "tables",
                encodeRows(position.tables().stream()
                        .map(count -> List.of(count.table(), count.action().name(), Long.toString(count.rows())))
                        .toList()));
        values.put("opened", checkpoint.openedMicros());
        String lapEnd = checkpoint.lapEnd();
        if (lapEnd != null) {
            values.put("lap_end", lapEnd);
        }
        Set<String> writes = checkpoint.accumulatingWrites();
        if (writes != null) {
            values.put("adds", encodeRows(writes.stream().sorted().map(List::of).toList()));
        }
        if (!checkpoint.postponed().isEmpty()) {
            values.put("postponed", encodeKeys(checkpoint.postponed().keys()));
            values.put("only_postponed", checkpoint.postponed().areLastRows());
        }
        KeyListMetadata list = checkpoint.list();
        if (list != null) {
            BigInteger checksum = list.checksum();
            values.put("list", list.name());
            values.put("parts", list.parts());
            values.put("written_parts", list.writtenParts());
            values.put("kept_parts", list.keptParts());
            values.put("checksum", checksum == null ? "" : checksum);
        }
        String text = values.entrySet().stream()
                .map(value -> value.getKey() + "="
                        + URLEncoder.encode(value.getValue().toString(), StandardCharsets.UTF_8))
                .collect(Collectors.joining("&"));
        return new Row(
                name,
                position.doneTo(),
                text,
                position.estimatedRows(),
                position.chunks(),
                position.seen(),
                position.changed(),
                position.finished());
    }

    /** Returns whether a row has the state {@code REPORTED}, without decoding the values that a later release may add. */
    static boolean isReported(Row row) {
        return row.endsAt().startsWith(FIRST_VALUE)
                ? row.endsAt().startsWith(FIRST_VALUE + State.REPORTED)
                : OldCheckpoints.isReported(row);
    }

    static Checkpoint decode(Row row) {
        if (!row.endsAt().startsWith(FIRST_VALUE)) {
            return OldCheckpoints.decode(row);
        }
        Map<String, String> values = new HashMap<>();
        for (String value : row.endsAt().split("&", -1)) {
            String[] halves = value.split("=", 2);
            values.put(halves[0], URLDecoder.decode(halves[1], StandardCharsets.UTF_8));
        }
        List<TableRowCount> tables = decodeRows(values.getOrDefault("tables", "")).stream()
                .map(count -> new TableRowCount(
                        count.get(0), TableRowCount.Action.valueOf(count.get(1)), Long.parseLong(count.get(2))))
                .toList();
        Set<String> writes = !values.containsKey("adds")
                ? null
                : decodeRows(values.getOrDefault("adds", "")).stream()
                        .map(write -> write.get(0))
                        .collect(Collectors.toSet());
        String checksum = values.getOrDefault("checksum", "");
        KeyListMetadata list = !values.containsKey("list")
                ? null
                : new KeyListMetadata(
                        values.getOrDefault("list", ""),
                        (int) parseLongField(values, "parts"),
                        (int) parseLongField(values, "written_parts"),
                        (int) parseLongField(values, "kept_parts"),
                        checksum.isEmpty() ? null : new BigInteger(checksum));
        return new Checkpoint(
                State.valueOf(values.getOrDefault("state", "")),
                values.getOrDefault("run", ""),
                values.getOrDefault("key", ""),
                values.getOrDefault("key_order", ""),
                decodePosition(
                        row, row.doneTo(), values.getOrDefault("end", ""), tables, parseLongField(values, "kept")),
                list,
                values.get("lap_end"),
                decodePostponedRows(values),
                Boolean.parseBoolean(values.get("can_start_over")),
                writes,
                parseLongField(values, "opened"),
                parseLongField(values, "reported"));
    }

    static JobPosition decodePosition(Row row, @Nullable String at, String end, List<TableRowCount> tables, long kept) {
        return new JobPosition(
                at, end, row.about(), row.chunks(), row.seen(), row.changed(), tables, kept, row.finished());
    }

    private static String encodeKeys(List<RowKey> keys) {
        return keys.stream().map(RowKey::encode).collect(Collectors.joining(" "));
    }

    /** Returns how many characters the keys of postponed rows take in the column {@code ends_at}. */
    static int encodedLength(List<RowKey> keys) {
        return URLEncoder.encode(encodeKeys(keys), StandardCharsets.UTF_8).length();
    }

    /** An empty value is one key, the empty string. */
    private static PostponedRows decodePostponedRows(Map<String, String> values) {
        String keys = values.get("postponed");
        return keys == null
                ? PostponedRows.NONE
                : new PostponedRows(
                        Stream.of(keys.split(" ", -1)).map(RowKey::decode).toList(),
                        Boolean.parseBoolean(values.get("only_postponed")));
    }

    private static long parseLongField(Map<String, String> values, String name) {
        return Long.parseLong(values.getOrDefault(name, "0"));
    }

    private static String encodeRows(List<List<String>> rows) {
        return rows.stream().map(row -> new RowKey(row).encode()).collect(Collectors.joining(" "));
    }

    private static List<List<String>> decodeRows(String text) {
        List<List<String>> rows = new ArrayList<>();
        for (String row : text.isEmpty() ? new String[0] : text.split(" ", -1)) {
            rows.add(RowKey.decode(row).parts());
        }
        return rows;
    }
}
