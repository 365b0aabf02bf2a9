package dev.freno.server.stores.mysql;

import dev.freno.core.position.Position;

/**
 * A place in the binary log of one server, which nobody else knows: a replica of a replica cannot be compared by it.
 *
 * @param server the {@code server_uuid} of the one whose log it is
 * @param file the name of the log, which ends in a number
 * @param offset in this file
 */
record BinlogCoordinates(String server, String file, long offset) implements Position {
    private static final long NO_LOG = -1;

    @Override
    public boolean covers(Position other) {
        return isComparableWith(other)
                && other instanceof BinlogCoordinates log
                && (number() == log.number() ? offset >= log.offset : number() > log.number());
    }

    /** The logs of a server have one name and a number each. Others are of before it was renamed, or no logs at all. */
    @Override
    public boolean isComparableWith(Position other) {
        return other instanceof BinlogCoordinates log
                && log.server.equals(server)
                && number() != NO_LOG
                && log.number() != NO_LOG
                && name().equals(log.name());
    }

    private String name() {
        return file.substring(0, file.lastIndexOf('.') + 1);
    }

    private long number() {
        String digits = file.substring(file.lastIndexOf('.') + 1);
        return digits.matches("\\d{1,18}") ? Long.parseLong(digits) : NO_LOG;
    }
}
