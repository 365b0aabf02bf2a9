package dev.freno.client;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A mock server that gives a job's first requests the response of a {@link ClientCase}, and then allows writes. */
final class MockFreno implements AutoCloseable {
    static final String PERMISSION = "200 {\"StatusCode\":200,\"Value\":0,\"Threshold\":1,\"Message\":\"\"}";

    /**
     * How many requests get the case's response before the server allows writes. Cases that close the connection need a
     * higher count, because some HTTP libraries retry by themselves.
     */
    private static final int REFUSALS = 2;

    private static final int CLOSED_CONNECTIONS = 4;

    private static final Pattern STATUS = Pattern.compile("(\\d{3}) ?(.*)");
    private static final Pattern REDIRECT = Pattern.compile("(\\d{3}) to a permission");
    private static final Pattern WAIT = Pattern.compile("wait=(\\d+)(m?)s");

    /** The clients' timeout for a response from freno. */
    private static final long TIMEOUT_MILLIS = 2000;

    private static final int MILLIS_PER_BYTE = 80;

    /** A received request. The names of its headers are case-insensitive. */
    record ReceivedRequest(String target, TreeMap<String, String> headers) {
        String header(String name) {
            return headers.getOrDefault(name, "");
        }
    }

    final List<ReceivedRequest> questions = new CopyOnWriteArrayList<>();
    private final ServerSocket server;
    private volatile String answer = PERMISSION;

    /** Listens on the given loopback port, or on a free port if the argument is 0. */
    MockFreno(int port) {
        try {
            server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        startDaemonThread(this::acceptConnections);
    }

    /** Sets the response for a new case, and clears the recorded requests. The previous case must have ended. */
    void beginCase(String other) {
        answer = other;
        questions.clear();
    }

    int port() {
        return server.getLocalPort();
    }

    private static void startDaemonThread(Runnable task) {
        Thread thread = new Thread(task, "mock-freno");
        thread.setDaemon(true);
        thread.start();
    }

    private void acceptConnections() {
        try {
            while (true) {
                Socket client = server.accept();
                startDaemonThread(() -> serveConnection(client));
            }
        } catch (IOException closed) {
            // The test has closed the server socket.
        }
    }

    private void serveConnection(Socket client) {
        try (client) {
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.ISO_8859_1));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                TreeMap<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
                for (String header = in.readLine(); !header.isEmpty(); header = in.readLine()) {
                    headers.put(header.replaceFirst(":.*", ""), header.replaceFirst("[^:]*: *", ""));
                }
                ReceivedRequest question = new ReceivedRequest(line.replaceFirst("^GET (.*) HTTP/1.1$", "$1"), headers);
                questions.add(question);
                if (!writeResponse(question, client.getOutputStream())) {
                    return;
                }
            }
        } catch (IOException gone) {
            // The client has closed the connection.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Writes the response to a request, and returns whether the connection can stay open. */
    private boolean writeResponse(ReceivedRequest question, OutputStream out) throws IOException, InterruptedException {
        String text = hasAllowedWrite() || question.target().endsWith("/permission") ? PERMISSION : answer;
        byte[] permission = httpResponse(PERMISSION, "");
        Matcher redirect = REDIRECT.matcher(text);
        if (redirect.matches()) {
            out.write(httpResponse(redirect.group(1), "Location: /permission\r\n"));
            return true;
        }
        switch (text) {
            case "nothing":
                return false;
            case "not HTTP":
                out.write("220 mail.example.com ESMTP\r\n".getBytes(StandardCharsets.US_ASCII));
                return false;
            case "half a permission":
                out.write(permission, 0, permission.length - 5);
                return false;
            case "a late permission":
                Matcher wait = WAIT.matcher(question.target());
                long millis = wait.find()
                        ? Long.parseLong(wait.group(1)) * (wait.group(2).isEmpty() ? 1000 : 1)
                        : 0;
                Thread.sleep(millis + TIMEOUT_MILLIS + TIMEOUT_MILLIS / 4);
                out.write(permission);
                return true;
            case "a permission, byte by byte":
                for (byte part : permission) {
                    out.write(part);
                    Thread.sleep(MILLIS_PER_BYTE);
                }
                return true;
            default:
                out.write(httpResponse(text, ""));
                return true;
        }
    }

    private static byte[] httpResponse(String answer, String headers) {
        Matcher parts = STATUS.matcher(answer);
        if (!parts.matches()) {
            throw new IllegalArgumentException("no answer: " + answer);
        }
        byte[] body = parts.group(2).getBytes(StandardCharsets.UTF_8);
        String length = parts.group(1).equals("204") ? "" : "Content-Length: " + body.length + "\r\n";
        String text = "HTTP/1.1 " + parts.group(1) + " Status\r\n" + headers + length + "\r\n" + parts.group(2);
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Whether the server has stopped sending the case's response, and has allowed a write. */
    boolean hasAllowedWrite() {
        boolean isClosed = answer.equals("nothing") || answer.equals("half a permission");
        return questions.size() > (isClosed ? CLOSED_CONNECTIONS : REFUSALS);
    }

    /** Returns the distinct request paths, URL-decoded as freno would decode them. */
    String requestedPaths() {
        return describeRequests(question -> decodePath(question.target()));
    }

    private static String decodePath(String target) {
        String path = target.replaceFirst("^http://[^/]*", "").replaceFirst("\\?.*", "");
        return path.matches("[!-~]*")
                ? Arrays.stream(path.split("/", -1))
                        .map(MockFreno::decodePathSegment)
                        .collect(Collectors.joining("/"))
                : "no path: " + path;
    }

    private static String decodePathSegment(String part) {
        try {
            String name = URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8);
            return name.contains("/") ? "no name: " + part : name;
        } catch (IllegalArgumentException e) {
            return "no name: " + part;
        }
    }

    /** Returns the distinct {@code Host} headers received. */
    String requestedHosts() {
        return describeRequests(question -> question.header("Host").replaceFirst(":80$", ""));
    }

    /** Returns the distinct {@code Authorization} headers received, with Basic credentials decoded. */
    String receivedLogins() {
        return describeRequests(question -> {
            String login = question.header("Authorization");
            return login.startsWith("Basic ")
                    ? "Basic " + new String(Base64.getDecoder().decode(login.substring(6)), StandardCharsets.UTF_8)
                    : login;
        });
    }

    /** Returns the number of distinct worker ids received, or all ids and targets if a request has no valid id. */
    String countWorkers() {
        String ids = describeRequests(
                question -> question.target().replaceFirst("^.*[?&]worker=([\\w.:-]{1,64})(&.*)?$", "$1"));
        return ids.contains("/") ? ids : "" + ids.split(" ").length;
    }

    String receivedUserAgents() {
        return describeRequests(question -> question.header("User-Agent").replaceFirst(" .*", ""));
    }

    private String describeRequests(Function<ReceivedRequest, String> part) {
        return questions.stream().map(part).distinct().sorted().collect(Collectors.joining(" "));
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
