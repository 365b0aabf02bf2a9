package dev.freno.cli.node;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryNotificationInfo;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/**
 * Keeps resident memory low by triggering a full garbage collection when the tenured generation has grown. On its own,
 * the serial collector lets garbage pile up there until {@code -Xmx} is reached. A full collection pauses the process
 * for about 2 ms per megabyte in use. The JVM tests the usage threshold only after its own collections, so watching
 * costs nothing.
 *
 * <p>Does nothing with a collector that has no tenured generation. Thread-safe.
 */
final class HeapTrimmer {
    /** The name of the serial garbage collector's old-generation memory pool. */
    private static final String TENURED = "Tenured Gen";

    /** The minimum growth of the tenured generation, in bytes, that is worth a full garbage collection. */
    static final long LEAST_GARBAGE = 4L << 20;

    private final MemoryPoolMXBean pool;

    private HeapTrimmer(MemoryPoolMXBean pool) {
        this.pool = pool;
    }

    /** Starts watching the heap for the lifetime of the JVM. Call only once. */
    static void start() {
        ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP
                        && pool.getName().equals(TENURED)
                        && pool.isUsageThresholdSupported())
                .findFirst()
                .ifPresent(pool -> new HeapTrimmer(pool).watchHeapUsage());
    }

    private void watchHeapUsage() {
        NotificationEmitter memory = (NotificationEmitter) ManagementFactory.getMemoryMXBean();
        memory.addNotificationListener((notification, handback) -> onMemoryNotification(notification), null, null);
        updateUsageThreshold();
    }

    private void onMemoryNotification(Notification notification) {
        if (notification.getType().equals(MemoryNotificationInfo.MEMORY_THRESHOLD_EXCEEDED)
                && MemoryNotificationInfo.from((CompositeData) notification.getUserData())
                        .getPoolName()
                        .equals(pool.getName())) {
            // The JVM notifies again only after the usage has been below the threshold. Other threads can exceed the
            // next threshold before it is set, so the threshold is lifted during the collection.
            setUsageThreshold(Long.MAX_VALUE);
            System.gc();
            updateUsageThreshold();
        }
    }

    /**
     * Schedules the next full garbage collection for when the tenured generation has grown by a quarter, at least 4 MB.
     */
    private void updateUsageThreshold() {
        MemoryUsage collected = pool.getCollectionUsage();
        long inUse = collected == null ? 0 : collected.getUsed();
        setUsageThreshold(inUse + Math.max(LEAST_GARBAGE, inUse / 4));
    }

    private void setUsageThreshold(long bytes) {
        long maxBytes = pool.getUsage().getMax();
        pool.setUsageThreshold(maxBytes < 0 ? bytes : Math.min(bytes, maxBytes));
    }
}
