package dev.freno.lab;

/** Finds the jar's binaries in a JVM of its own and says where. */
final class ExtractInAnotherJvm {

    private ExtractInAnotherJvm() {}

    public static void main(String[] arguments) {
        MariaDbInstallation mariaDb = MariaDbInstallation.unpackFromJar();
        mariaDb.verifyServerRuns(ChildProcess.DEV_NULL);
        System.out.println(mariaDb.base());
    }
}
