package dev.freno.server.features.live;

import static dev.freno.server.config.AccessLevel.OBSERVE;
import static dev.freno.server.config.AccessLevel.OPEN;

import dev.freno.server.features.Feature;
import dev.freno.server.features.FeatureType;
import dev.freno.server.features.Node;
import dev.freno.server.http.routes.RouteTable;

/** The feature that serves the web page, its live data, and the manual. */
public final class LiveType implements FeatureType {
    @Override
    public Feature make(Node node) {
        return new LiveFeature(node);
    }

    private static final class LiveFeature implements Feature {
        private final LiveStream live;
        private final PageRoutes page;

        LiveFeature(Node node) {
            live = new LiveStream(node);
            page = new PageRoutes();
        }

        @Override
        public void addRoutes(RouteTable routes) {
            routes.add("/now", OBSERVE, live::serveSnapshot);
            routes.add("/events/stream", OBSERVE, live::serveEventStream);
            // All files of the web page except index.html are under /page, so that their URLs can be relative and work
            // behind a path prefix.
            routes.waiting("/", OPEN, call -> page.servePageFile(call, "index.html"));
            routes.waiting("/page/:file", OPEN, call -> page.servePageFile(call, call.parameter("file")));
            routes.waiting(
                    "/page/vendor/:file", OPEN, call -> page.servePageFile(call, "vendor/" + call.parameter("file")));
            routes.waiting("/favicon.ico", OPEN, call -> page.servePageFile(call, "icon-ok.svg"));
            // The URL /docs needs a different index page than /docs/, because browsers resolve relative links
            // differently without the trailing slash.
            routes.waiting("/docs", OPEN, call -> page.serveManualFile(call, "above/index.html"));
            routes.waiting("/docs/", OPEN, call -> page.serveManualFile(call, "index.html"));
            routes.waiting("/docs/:file", OPEN, call -> page.serveManualFile(call, call.parameter("file")));
        }

        @Override
        public void stop() {
            live.close();
        }
    }
}
