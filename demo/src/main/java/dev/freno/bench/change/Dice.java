package dev.freno.bench.change;

import java.util.List;
import java.util.SplittableRandom;

/** Random choices that a seed repeats. */
final class Dice {
    private final SplittableRandom random;

    Dice(long seed) {
        random = new SplittableRandom(seed);
    }

    /** A number from {@code least} to {@code most}, both included. */
    int between(int least, int most) {
        return random.nextInt(least, most + 1);
    }

    boolean oneIn(int number) {
        return random.nextInt(number) == 0;
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** One line of a text block, with a number from 10 to 89 for each {@code ~}, and from 1 to 5 for each {@code ?}. */
    String line(String templates) {
        return pick(templates.lines().toList())
                .replace("~", Integer.toString(between(10, 89)))
                .replace("?", Integer.toString(between(1, 5)));
    }

    /** Independent dice, so that more throws of the one do not change the throws of the other. */
    Dice split() {
        return new Dice(random.nextLong());
    }
}
