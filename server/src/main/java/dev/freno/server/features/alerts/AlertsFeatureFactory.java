package dev.freno.server.features.alerts;

import dev.freno.server.features.FeatureContext;
import dev.freno.server.features.FeatureFactory;
import dev.freno.server.features.NodeFeature;
import dev.freno.server.http.routes.RouteTable;

/** The feature that throttles apps while Alertmanager alerts fire. */
public final class AlertsFeatureFactory implements FeatureFactory {
    @Override
    public NodeFeature createFeature(FeatureContext node) {
        return new NodeFeature() {
            @Override
            public void addRoutes(RouteTable routes) {
                routes.addPostRoute(
                        "/alert/:app", new AlertRoutes(node.parts(), routes.commandRunner())::handleNotification);
            }
        };
    }
}
