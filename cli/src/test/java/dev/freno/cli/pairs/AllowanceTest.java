package dev.freno.cli.pairs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.FrenoProcess;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AllowanceTest {
    @ParameterizedTest
    @EnumSource
    void manualStatesEachExceptionOfTheTable(Allowance allowance) throws IOException {
        String page = Files.readString(FrenoProcess.PROJECT.resolve("docs").resolve(allowance.page));

        assertThat(page.replaceAll("\\s+", " ")).as(allowance.page).contains(allowance.quote);
    }
}
