package dev.freno.cli.log;

import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.pattern.ExtendedThrowableProxyConverter;
import ch.qos.logback.classic.pattern.MessageConverter;
import ch.qos.logback.classic.pattern.RootCauseFirstThrowableProxyConverter;
import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import ch.qos.logback.core.pattern.DynamicConverter;
import dev.freno.server.config.TextSanitizer;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sanitizes log messages and exception messages with {@link TextSanitizer}, so that text from clients and databases cannot
 * forge log lines or control the reader's terminal. Stack traces keep their line breaks.
 */
final class LogSanitizer {
    private LogSanitizer() {}

    /**
     * Replaces Logback's converters for {@code %msg}, {@code %ex} and their aliases with sanitizing ones. This affects
     * every layout created afterwards, including those in a user's logback.xml.
     */
    static void install() {
        registerConverter(PlainMessageConverter::new, "m", "msg", "message");
        registerConverter(PlainThrowableConverter::new, "ex", "exception", "throwable");
        registerConverter(PlainExtendedThrowableConverter::new, "xEx", "xException", "xThrowable");
        registerConverter(PlainRootCauseConverter::new, "rEx", "rootException");
    }

    // The raw type cannot be avoided, because Logback declares its map of converters with it.
    @SuppressWarnings("rawtypes")
    private static void registerConverter(Supplier<DynamicConverter> converter, String... words) {
        for (String word : words) {
            PatternLayout.DEFAULT_CONVERTER_SUPPLIER_MAP.put(word, converter);
        }
    }

    private static final class PlainMessageConverter extends MessageConverter {
        @Override
        public String convert(ILoggingEvent event) {
            return TextSanitizer.sanitizeLine(super.convert(event));
        }
    }

    private static final class PlainThrowableConverter extends ThrowableProxyConverter {
        @Override
        protected String throwableProxyToString(IThrowableProxy failure) {
            return super.throwableProxyToString(new SanitizedThrowable(failure));
        }
    }

    private static final class PlainExtendedThrowableConverter extends ExtendedThrowableProxyConverter {
        @Override
        protected String throwableProxyToString(IThrowableProxy failure) {
            return super.throwableProxyToString(new SanitizedThrowable(failure));
        }
    }

    private static final class PlainRootCauseConverter extends RootCauseFirstThrowableProxyConverter {
        @Override
        protected String throwableProxyToString(IThrowableProxy failure) {
            return super.throwableProxyToString(new SanitizedThrowable(failure));
        }
    }

    /** Wraps a logged exception so that its message, and the messages of its causes, are each a single line. */
    private record SanitizedThrowable(IThrowableProxy failure) implements IThrowableProxy {
        private static @Nullable String sanitize(@Nullable String message) {
            return message == null ? null : TextSanitizer.sanitizeLine(message);
        }

        @Override
        public @Nullable String getMessage() {
            return sanitize(failure.getMessage());
        }

        @Override
        public @Nullable String getOverridingMessage() {
            return sanitize(failure.getOverridingMessage());
        }

        @Override
        public String getClassName() {
            return failure.getClassName();
        }

        @Override
        public StackTraceElementProxy[] getStackTraceElementProxyArray() {
            return failure.getStackTraceElementProxyArray();
        }

        @Override
        public int getCommonFrames() {
            return failure.getCommonFrames();
        }

        @Override
        public @Nullable IThrowableProxy getCause() {
            IThrowableProxy cause = failure.getCause();
            return cause == null ? null : new SanitizedThrowable(cause);
        }

        @Override
        public IThrowableProxy[] getSuppressed() {
            return Arrays.stream(failure.getSuppressed())
                    .map(SanitizedThrowable::new)
                    .toArray(IThrowableProxy[]::new);
        }

        @Override
        public boolean isCyclic() {
            return failure.isCyclic();
        }
    }
}
