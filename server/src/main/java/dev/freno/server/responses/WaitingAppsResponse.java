package dev.freno.server.responses;

import dev.freno.server.net.JsonFields;
import dev.freno.server.net.JsonRecord;
import dev.freno.server.net.JsonWriter;
import java.util.List;

/**
 * The response of {@code /history/apps}: each app that had to wait for a store between two ISO 8601 times.
 *
 * @param apps one item for each pair of app and store, the longest total wait first
 */
public record WaitingAppsResponse(String from, String to, List<WaitingApp> apps, List<MissingTimeRange> missing)
        implements JsonRecord {
    /** How long one app was refused permission to write to one store. The store is named as {@code type/name}. */
    public record WaitingApp(String app, String store, WaitingTime time) implements JsonRecord {
        static WaitingApp fromJson(JsonFields json) {
            return new WaitingApp(json.getString("App"), json.getString("Store"), WaitingTime.fromJson(json));
        }

        @Override
        public void write(JsonWriter json) {
            time.write(json.put("App", app).put("Store", store));
        }
    }

    public static WaitingAppsResponse fromJson(JsonFields json) {
        return new WaitingAppsResponse(
                json.getString("From"),
                json.getString("To"),
                json.getRecords("Held", WaitingApp::fromJson),
                MissingTimeRange.listFromJson(json));
    }

    @Override
    public void write(JsonWriter json) {
        json.put("From", from).put("To", to).putRecords("Held", apps);
        MissingTimeRange.writeJsonArray(json, missing);
    }
}
