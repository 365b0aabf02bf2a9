package dev.freno.core.rules;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All pauses, by their {@linkplain Pause#key key}. Immutable. */
record PausesByStore(Map<String, Pause> byKey) {
    PausesByStore {
        byKey = Map.copyOf(byKey);
    }

    /** Returns the pause that holds an app longest, or null. An app may write only if each pause excepts the app. */
    @Nullable Pause findApplicablePause(String app, String store, String otherName, long nowMillis) {
        if (byKey.isEmpty()) {
            return null;
        }
        return Stream.of(Pause.keyOf(null), store, otherName)
                .flatMap(key -> Stream.ofNullable(byKey.get(key)))
                .filter(pause -> pause.isActiveAt(nowMillis) && pause.holdsApp(app))
                .max(Comparator.comparing(Pause::expiry))
                .orElse(null);
    }

    PausesByStore withPause(Pause pause) {
        Map<String, Pause> changed = new HashMap<>(byKey);
        changed.put(pause.key(), pause);
        return new PausesByStore(changed);
    }

    PausesByStore withoutPause(String key) {
        Map<String, Pause> changed = new HashMap<>(byKey);
        changed.remove(key);
        return new PausesByStore(changed);
    }

    List<Pause> sortedPauses() {
        return byKey.values().stream().sorted(Comparator.comparing(Pause::key)).toList();
    }
}
