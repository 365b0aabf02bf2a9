package dev.freno.core.rules;

import java.text.Normalizer;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Normalizes app names and resolves their hierarchy. A name consists of parts joined by {@code :}, from general to
 * specific. {@code batch:archive:users} is governed by its own rules, or else by those of {@code batch:archive}, then
 * {@code batch}, then {@link #ALL}.
 *
 * <p>Names are compared in their {@link #normalize} form, and displayed as they were given.
 */
public final class AppName {
    /** The app name whose rules apply to every app that has no more specific rule. */
    public static final String ALL = "all";

    /** The app name that freno uses for its own health checks of each metric. */
    public static final String SELF_CHECK = "freno";

    /** The app name under which other freno groups that throttle the same databases (a share domain) send checks. */
    public static final String SHARE_DOMAIN_CHECK = "freno-share-domain";

    /** The default app of {@code freno change}. */
    public static final String CHANGE = "change";

    private static final Pattern CHANGE_JOB = Pattern.compile(CHANGE + ":[0-9a-f]{6}");
    private static final char SEPARATOR = ':';
    private static final Set<String> INTERNAL = Set.of(SELF_CHECK, SHARE_DOMAIN_CHECK);

    /** Matches invisible Unicode characters: format controls, fillers and variation selectors. */
    private static final Pattern INVISIBLE = Pattern.compile(
            "[\\p{Cf}\\u034f\\u115f\\u1160\\u180b-\\u180f\\u3164\\ufe00-\\ufe0f\\uffa0\\x{e0100}-\\x{e01ef}]+");

    private static final Pattern BLANKS_AROUND_PARTS =
            Pattern.compile("^\\s+|\\s+$|\\s*:\\s*", Pattern.UNICODE_CHARACTER_CLASS);

    private AppName() {}

    /** Returns the app name of one job of {@code freno change}, such as {@code change:7f3a12}. */
    public static String ofChangeJob(String jobId) {
        return CHANGE + SEPARATOR + jobId;
    }

    /** Returns the name for a metric's label. Each statement has another job id, and would otherwise add a time series. */
    public static String withoutJobId(String app) {
        return CHANGE_JOB.matcher(app).matches() ? CHANGE : app;
    }

    /** Returns whether an app name is reserved for freno's own checks. Such an app cannot be throttled. */
    public static boolean isInternal(String name) {
        return INTERNAL.contains(normalize(name));
    }

    /**
     * Normalizes an app name for comparison, ignoring case, white space around the parts, invisible characters and
     * Unicode variants. For example, {@code " Billing"} becomes {@code billing}.
     *
     * @return the argument itself if it is lower-case ASCII without blanks, so that the usual case allocates nothing
     */
    public static String normalize(String name) {
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c <= ' ' || c >= 0x7f || (c >= 'A' && c <= 'Z')) {
                return normalizeUnicode(name);
            }
        }
        return name;
    }

    private static String normalizeUnicode(String name) {
        String visible = INVISIBLE.matcher(name).replaceAll("");
        String letters = Normalizer.normalize(visible, Normalizer.Form.NFKC).toLowerCase(Locale.ROOT);
        return BLANKS_AROUND_PARTS
                .matcher(letters)
                .replaceAll(found -> found.group().indexOf(SEPARATOR) < 0 ? "" : ":");
    }

    /** Returns the names whose rules may apply to an app, from the app's own name up to {@link #ALL}. */
    public static List<String> selfAndAncestors(String app) {
        return Stream.iterate(normalize(app), Objects::nonNull, AppName::parentOf)
                .toList();
    }

    /** Returns whether {@code name} is the app's own name, or a more general name such as {@link #ALL}. */
    public static boolean covers(String name, String app) {
        return selfAndAncestors(app).contains(normalize(name));
    }

    /** Returns the parent of a normalized app name, such as {@code a} for {@code a:b}, or null for {@link #ALL}. */
    static @Nullable String parentOf(String name) {
        if (name.equals(ALL)) {
            return null;
        }
        int last = name.lastIndexOf(SEPARATOR);
        return last < 0 ? ALL : name.substring(0, last);
    }
}
