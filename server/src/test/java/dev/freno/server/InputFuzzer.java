package dev.freno.server;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Generates malformed input for fuzz tests by applying a few random mutations to valid samples. With
 * {@link #runWithSeeds}, every run tests the same inputs, and a failure can be reproduced from its seed.
 */
public final class InputFuzzer {
    /** The system property that restricts a fuzz test to one seed, to reproduce a failure. */
    public static final String SEED = "mutation.seed";

    /** The maximum size of a generated input, in bytes. */
    public static final int MAX_BYTES = 256 << 10;

    private static final int MAX_CHANGES = 6;
    private static final int MAX_REPEATS = 40;

    private final List<byte[]> samples;
    private final List<byte[]> words;

    /** The assertions that a fuzz test runs once for each seed. Any exception fails the test. */
    @FunctionalInterface
    public interface FuzzTestBody {
        void accept(RandomGenerator random) throws Exception;
    }

    /**
     * Creates a fuzzer that mutates the given samples.
     *
     * @param samples the valid inputs to mutate; at least one
     * @param words the byte sequences that mutations insert, for example keywords of the format; at least one
     */
    public InputFuzzer(List<byte[]> samples, List<byte[]> words) {
        this.samples = List.copyOf(samples);
        this.words = List.copyOf(words);
    }

    /** Creates a fuzzer for a text format. Samples and words are encoded as UTF-8. */
    public static InputFuzzer ofTexts(List<String> samples, List<String> words) {
        return new InputFuzzer(toUtf8Bytes(samples), toUtf8Bytes(words));
    }

    private static List<byte[]> toUtf8Bytes(List<String> texts) {
        return texts.stream().map(text -> text.getBytes(StandardCharsets.UTF_8)).toList();
    }

    /** Runs a fuzz test once for each seed from 1 to {@code runs}. The message of a failure includes its seed. */
    public static void runWithSeeds(int runs, FuzzTestBody check) {
        Long only = Long.getLong(SEED);
        long first = only == null ? 1 : only;
        long last = only == null ? runs : only;
        for (long seed = first; seed <= last; seed++) {
            try {
                check.accept(new SplittableRandom(seed));
            } catch (Exception | AssertionError failed) {
                throw new AssertionError(
                        "fails with seed " + seed + " (repeat it by -D" + SEED + "=" + seed + ")", failed);
            }
        }
    }

    /** Returns a uniformly random element of the list. */
    public static <T> T pickRandom(List<T> values, RandomGenerator random) {
        return values.get(random.nextInt(values.size()));
    }

    /** Returns a randomly chosen sample with a few random mutations applied. */
    public byte[] nextMutatedInput(RandomGenerator random) {
        byte[] variant = pickRandom(samples, random);
        int changes = 1 + random.nextInt(MAX_CHANGES);
        for (int i = 0; i < changes; i++) {
            variant = mutate(variant, random);
        }
        return variant.length <= MAX_BYTES ? variant : Arrays.copyOf(variant, MAX_BYTES);
    }

    private byte[] mutate(byte[] before, RandomGenerator random) {
        int from = random.nextInt(before.length + 1);
        int to = Math.min(before.length, from + random.nextInt(1 + (random.nextBoolean() ? 8 : before.length)));
        byte[] range = Arrays.copyOfRange(before, from, to);
        return switch (random.nextInt(8)) {
            case 0 -> replaceRange(before, from, to, withRandomByte(range, random));
            case 1 -> replaceRange(before, from, to, new byte[0]);
            case 2 -> replaceRange(before, from, from, range);
            case 3 -> replaceRange(before, from, from, pickRandom(words, random));
            case 4 -> replaceRange(before, from, to, pickRandom(words, random));
            case 5 -> Arrays.copyOf(before, from);
            case 6 -> replaceRange(before, from, before.length, randomSuffix(pickRandom(samples, random), random));
            default -> replaceRange(before, from, to, repeatBytes(range, 1 + random.nextInt(MAX_REPEATS)));
        };
    }

    private static byte[] withRandomByte(byte[] range, RandomGenerator random) {
        byte[] flipped = range.clone();
        if (flipped.length > 0) {
            flipped[random.nextInt(flipped.length)] = (byte) random.nextInt(256);
        }
        return flipped;
    }

    private static byte[] randomSuffix(byte[] sample, RandomGenerator random) {
        return Arrays.copyOfRange(sample, random.nextInt(sample.length + 1), sample.length);
    }

    private static byte[] repeatBytes(byte[] range, int times) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int i = 0; i < times && out.size() < MAX_BYTES; i++) {
            out.writeBytes(range);
        }
        return out.toByteArray();
    }

    private static byte[] replaceRange(byte[] before, int from, int to, byte[] between) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(before, 0, from);
        out.writeBytes(between);
        out.write(before, to, before.length - to);
        return out.toByteArray();
    }
}
