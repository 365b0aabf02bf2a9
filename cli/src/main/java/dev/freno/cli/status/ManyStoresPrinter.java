package dev.freno.cli.status;

import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingDouble;
import static java.util.Comparator.comparingInt;

import dev.freno.cli.command.FrenoCommand;
import dev.freno.cli.status.NodeStatus.StoreStatusView;
import dev.freno.cli.status.StoreProblem.Kind;
import dev.freno.cli.terminal.WindowSize;
import dev.freno.cli.terminal.WordWrap;
import dev.freno.server.config.TextSanitizer;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Prints the stores of a large node so that they fit a screen: each cause of trouble once, with the stores that share it,
 * and one line for the healthy stores.
 */
final class ManyStoresPrinter {
    /** The causes may take this many lines. The first cause is always printed in full. */
    private static final int MAX_LINES_OF_CAUSES = 20;

    private static final int MAX_EXAMPLES = 3;
    private static final int MAX_NAMES = 8;
    private static final String INDENT = "  ";

    /** Problems that keep an app waiting come first, and then those with the highest load. */
    private static final Comparator<StoreProblem> WORST_FIRST = comparing(StoreProblem::kind)
            .thenComparing(problem -> problem.store().status().waitingApps().isEmpty())
            .thenComparing(comparingDouble((StoreProblem problem) -> loadOf(problem.store()))
                    .reversed());

    private final NodeStatus node;
    private final int columns = WindowSize.currentColumns();

    ManyStoresPrinter(NodeStatus node) {
        this.node = node;
    }

    void print(PrintWriter out) {
        List<List<StoreProblem>> causes = groupByCause();
        // Several examples of each cause would leave no room for further causes.
        int examples = causes.size() <= MAX_EXAMPLES ? MAX_EXAMPLES : 1;
        Map<String, String> storeByAdvice = new LinkedHashMap<>();
        List<String> lines = new ArrayList<>();
        int shown = 0;
        for (List<StoreProblem> cause : causes) {
            List<String> paragraph = describeCause(cause, examples, storeByAdvice);
            if (shown > 0 && lines.size() + paragraph.size() > MAX_LINES_OF_CAUSES) {
                break;
            }
            lines.addAll(paragraph);
            shown++;
        }
        lines.addAll(describeOmittedCauses(causes.subList(shown, causes.size())));
        out.println();
        lines.forEach(out::println);
        if (!lines.isEmpty()) {
            out.println();
        }
        describeHealthyStores().forEach(out::println);
        describeDormantStores().forEach(out::println);
        String status = FrenoCommand.programName() + " status";
        out.println("One store: " + status + " --store NAME. All stores: " + status + " --hosts");
    }

    /** Returns one list for each cause. The lists, and the problems within each list, begin with the worst. */
    private List<List<StoreProblem>> groupByCause() {
        return node.stores().stream()
                .flatMap(store -> StoreProblem.findIn(store).stream())
                .sorted(WORST_FIRST)
                .collect(Collectors.groupingBy(StoreProblem::causeKey, LinkedHashMap::new, Collectors.toList()))
                .values()
                .stream()
                .sorted(comparing((List<StoreProblem> cause) -> cause.getFirst().kind())
                        .thenComparing(cause ->
                                cause.getFirst().store().status().waitingApps().isEmpty())
                        .thenComparing(comparingInt(List<StoreProblem>::size).reversed()))
                .toList();
    }

    /** @param storeByAdvice the store for which each advice was printed first; this method adds to it */
    private List<String> describeCause(List<StoreProblem> cause, int examples, Map<String, String> storeByAdvice) {
        StoreProblem worst = cause.getFirst();
        List<String> lines = new ArrayList<>();
        if (cause.size() == 1) {
            lines.addAll(wrap(describeProblem(worst), ""));
        } else {
            lines.addAll(wrap(describeCount(worst.kind(), cause.size()) + ": " + listStores(cause), ""));
            Set<String> printedTexts = new HashSet<>();
            cause.stream()
                    .filter(problem -> printedTexts.add(problem.text()))
                    .limit(worst.kind() == Kind.REFUSAL ? examples : 1)
                    .forEach(problem -> lines.addAll(wrap(describeProblem(problem), INDENT)));
        }
        if (!worst.advice().isEmpty()) {
            String earlierStore =
                    storeByAdvice.putIfAbsent(worst.advice(), worst.store().name());
            lines.addAll(wrap(
                    earlierStore == null ? worst.advice() : "The advice for " + earlierStore + " applies", INDENT));
        }
        return lines;
    }

    private String describeProblem(StoreProblem problem) {
        String name = problem.store().name();
        String subject =
                switch (problem.kind()) {
                    case REFUSAL -> node.describeRefusalPeriod(problem.store());
                    case OVERLOADED_PRIMARY, OTHER_PROBLEM_OF_PRIMARY -> "Primary of " + name;
                    case WARNING -> name;
                };
        return subject + ": " + node.appendAge(problem.text(), problem.store());
    }

    private static String describeCount(Kind kind, int stores) {
        return switch (kind) {
            case REFUSAL -> stores + " stores refuse writes for the same kind of cause";
            case OVERLOADED_PRIMARY -> "The primaries of " + stores + " stores are overloaded";
            case OTHER_PROBLEM_OF_PRIMARY -> "The primaries of " + stores + " stores have the same problem";
            case WARNING -> stores + " stores have the same warning";
        };
    }

    private List<String> describeOmittedCauses(List<List<StoreProblem>> causes) {
        Map<Boolean, List<StoreProblem>> byRefusal = causes.stream()
                .flatMap(List::stream)
                .collect(Collectors.partitioningBy(problem -> problem.kind() == Kind.REFUSAL));
        List<StoreProblem> refusals = Objects.requireNonNull(byRefusal.get(true));
        List<StoreProblem> warnings = Objects.requireNonNull(byRefusal.get(false));
        List<String> lines = new ArrayList<>();
        if (!refusals.isEmpty()) {
            lines.addAll(wrap("Stores that refuse writes for other causes: " + listStores(refusals), ""));
        }
        if (!warnings.isEmpty()) {
            lines.addAll(wrap("Stores with other warnings: " + listStores(warnings), ""));
        }
        return lines;
    }

    /** Returns the line about the stores that accept writes, with the one that is closest to its threshold. */
    private List<String> describeHealthyStores() {
        List<StoreStatusView> accepting =
                node.stores().stream().filter(StoreStatusView::acceptsWrites).toList();
        if (accepting.isEmpty()) {
            return List.of();
        }
        boolean isOne = accepting.size() == 1;
        String subject = isOne ? accepting.getFirst().name() : accepting.size() + " stores";
        String state = !node.hasLeader() ? " would accept writes" : isOne ? " accepts writes" : " accept writes";
        String highestLoad = accepting.stream()
                .filter(store -> store.status().load() != null && !store.hasOverloadedPrimary())
                .max(comparingDouble(ManyStoresPrinter::loadOf))
                .map(store -> ". The highest load is " + store.formatLoad() + ", on " + store.name())
                .orElse("");
        return wrap(subject + state + highestLoad, "");
    }

    /** Returns the line about the dormant stores, whose verdicts are old or missing. */
    private List<String> describeDormantStores() {
        List<StoreStatusView> stores = node.stores();
        List<Long> probeTimes = stores.stream()
                .map(store -> store.status().probedAtMillis())
                .filter(Objects::nonNull)
                .toList();
        long notProbed = stores.stream().filter(StoreStatusView::isNotProbedYet).count();
        List<String> parts = new ArrayList<>();
        if (!probeTimes.isEmpty()) {
            parts.add("last probed up to " + node.formatAge(Collections.min(probeTimes)) + " ago");
        }
        if (notProbed > 0) {
            parts.add(notProbed + " not probed yet");
        }
        long dormant = probeTimes.size() + notProbed;
        return dormant == 0
                ? List.of()
                : wrap(
                        dormant + " of the stores " + (dormant == 1 ? "is" : "are") + " dormant: "
                                + String.join(", and ", parts),
                        "");
    }

    /** A store without a value counts as the worst. */
    private static double loadOf(StoreStatusView store) {
        return Objects.requireNonNullElse(store.status().load(), Double.POSITIVE_INFINITY);
    }

    /** Lists as many names as fit into about one line, and counts the others. */
    private String listStores(List<StoreProblem> problems) {
        List<String> names = problems.stream()
                .map(problem -> problem.store().name())
                .distinct()
                .toList();
        int listed = Math.min(names.size(), MAX_NAMES);
        while (listed > 1 && String.join(", ", names.subList(0, listed)).length() > columns) {
            listed--;
        }
        return String.join(", ", names.subList(0, listed))
                + (listed < names.size() ? " and " + (names.size() - listed) + " more" : "");
    }

    private List<String> wrap(String sentence, String indent) {
        return WordWrap.wrap(TextSanitizer.sanitizeLine(sentence) + ".", columns - indent.length())
                .lines()
                .map(line -> indent + line)
                .toList();
    }
}
