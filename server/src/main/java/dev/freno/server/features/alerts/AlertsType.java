package dev.freno.server.features.alerts;

import dev.freno.server.features.Feature;
import dev.freno.server.features.FeatureType;
import dev.freno.server.features.Node;
import dev.freno.server.http.routes.RouteTable;

/** The feature that throttles apps while Alertmanager alerts fire. */
public final class AlertsType implements FeatureType {
    @Override
    public Feature make(Node node) {
        return new Feature() {
            @Override
            public void addRoutes(RouteTable routes) {
                routes.post("/alert/:app", new AlertRoutes(node.parts(), routes.commandRunner())::handleNotification);
            }
        };
    }
}
