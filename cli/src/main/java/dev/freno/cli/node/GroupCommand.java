package dev.freno.cli.node;

import dev.freno.cli.command.CommandGroup;
import dev.freno.cli.command.ConfigFileSupport;
import dev.freno.cli.command.HelpFlag;
import dev.freno.cli.log.LogLevels;
import dev.freno.cli.request.LocalNodeAddress;
import dev.freno.server.FrenoServer.SystemTimeSource;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.RaftGroupReport;
import dev.freno.server.group.RaftPeerState;
import dev.freno.server.group.mysql.MySqlBackendInspector;
import dev.freno.server.group.mysql.MySqlBackendStatus;
import dev.freno.server.group.raft.GroupChangeException;
import dev.freno.server.group.raft.RaftAdmin;
import dev.freno.server.responses.GroupMembersResponse;
import java.io.IOException;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code freno group}: shows and changes the members of a running group of nodes, using any member's configuration. */
@Command(description = "Show or change a group of nodes.", synopsisSubcommandLabel = "COMMAND")
public final class GroupCommand extends CommandGroup {
    private static final String LABEL = "HOST:PORT";

    /** An operation on a raft group, which returns whether it succeeded. */
    private interface RaftOperation {
        boolean applyTo(NodeGroupSettings.Raft group) throws GroupChangeException, GroupStartException;
    }

    @Command(
            description = {
                "Show the nodes, their versions, and which one leads.",
                "Exit code 0: a node leads and, with raft, a majority answers; 1: not so.",
                "With a MySQL backend, it reads the tables there, which have no versions."
            })
    int status(@Mixin NodeFlags node, @Mixin HelpFlag helpFlag) {
        return run(node, this::printBackendStatus, group -> {
            GroupMembersResponse response = fetchFromLocalNode(node);
            RaftGroupReport reportOfNode = response == null
                    ? null
                    : GroupStatusPrinter.toRaftGroupReport(response, RaftAdmin.configuredMembers(group));
            RaftGroupReport report = reportOfNode == null ? RaftAdmin.of(group).status() : reportOfNode;
            if (!node.hasConfiguration()
                    && report.nodes().values().stream().allMatch(RaftPeerState.Unreachable.class::isInstance)) {
                printToStderr(
                        "error: there is no configuration here, and no node answers on this machine. Run this on a node of"
                                + " the group, or name its configuration with --config");
                return false;
            }
            return GroupStatusPrinter.print(report, out(), err());
        });
    }

    /**
     * Fetches the group's status through the local node, which reaches the other members much faster than a new JVM
     * can. Returns null if that node does not answer, or if the raft flags name another group.
     */
    static @Nullable GroupMembersResponse fetchFromLocalNode(NodeFlags node) {
        if (node.raftBind != null || node.raftNodes != null) {
            return null;
        }
        try {
            LocalNodeAddress own = LocalNodeAddress.of(node.configSources());
            return own.hasLocalToken()
                    ? GroupMembersResponse.fromJson(own.createClient(null).fetchJson("/group?look=true"))
                    : null;
        } catch (IOException unreachable) {
            return null;
        }
    }

    private int printBackendStatus(NodeConfig config, NodeGroupSettings.MySqlBackend backend) {
        try {
            NodeConfig.NodeIdentity identity = config.identity();
            MySqlBackendStatus report = MySqlBackendInspector.inspect(
                    backend, identity.domain(), identity.shareDomain(), new SystemTimeSource());
            return GroupStatusPrinter.print(report, out(), err()) ? EXIT_OK : EXIT_FAILED;
        } catch (IllegalArgumentException e) {
            return failWithExitCode(EXIT_FAILED, "the MySQL backend cannot be used: " + e.getMessage());
        }
    }

    @Command(
            description = {
                "Add a node to the group.",
                "Start the node first, with RaftNodes naming it and all members. It catches up before it votes.",
                "Exit code 0: it is a member; 1: it is not, or the result is unknown."
            })
    int add(
            @Parameters(paramLabel = LABEL, description = "Raft address of the node.") String address,
            @Mixin NodeFlags node,
            @Mixin HelpFlag helpFlag) {
        return run(node, this::failAsUnsupportedWithMySqlBackend, group -> {
            RaftAdmin.of(group).addMember(address, this::printProgress);
            return true;
        });
    }

    @Command(
            description = {
                "Remove a member.",
                "It may be down if a majority still runs. If it leads, another node takes over first.",
                "Exit code 0: it is no longer a member; 1: it was not a member, or its removal"
                        + " failed or is unconfirmed."
            })
    int remove(
            @Parameters(paramLabel = LABEL, description = "Raft address of the member.") String address,
            @Mixin NodeFlags node,
            @Mixin HelpFlag helpFlag) {
        return run(node, this::failAsUnsupportedWithMySqlBackend, group -> {
            RaftAdmin.of(group).removeMember(address, this::printProgress);
            return true;
        });
    }

    @Command(
            description = {
                "Let another member lead, for example before maintenance.",
                "Exit code 0: another member leads, or the named one already did; 1: not so."
            })
    int transfer(
            @Parameters(paramLabel = LABEL, arity = "0..1", description = "The next leader (default: any).") @Nullable String target,
            @Mixin NodeFlags node,
            @Mixin HelpFlag helpFlag) {
        return run(node, this::failAsUnsupportedWithMySqlBackend, group -> {
            RaftAdmin.of(group).transferLeadership(target, this::printProgress);
            return true;
        });
    }

    @Command(
            description = {
                "Print a new secret for a group: the GroupSecret of all its nodes.",
                "Anybody who has it can control the group, so keep it like a password."
            })
    int secret(@Mixin HelpFlag helpFlag) {
        out().println(GroupSecret.random().reveal());
        return EXIT_OK;
    }

    private int failAsUnsupportedWithMySqlBackend(NodeConfig config, NodeGroupSettings.MySqlBackend backend) {
        return failWithExitCode(
                EXIT_FAILED,
                "with a MySQL backend there are no members to change: a node takes part as soon as it is configured with"
                        + " BackendMySQLHost " + backend.host() + " and started, and leaves when it is stopped");
    }

    private int run(
            NodeFlags node,
            ToIntBiFunction<NodeConfig, NodeGroupSettings.MySqlBackend> withBackend,
            RaftOperation withRaft) {
        LogLevels.logErrorsOnly();
        FlagOverrides overrides = new FlagOverrides(null, null, node.raftBind, node.raftNodes, false);
        NodeConfig config = ConfigFileSupport.printProblemsAndGetConfig(
                ConfigFileSupport.load(node.configSources(), overrides), err());
        if (config == null) {
            return EXIT_FAILED;
        }
        try {
            return switch (config.group()) {
                case NodeGroupSettings.Raft raft -> withRaft.applyTo(raft) ? EXIT_OK : EXIT_FAILED;
                case NodeGroupSettings.MySqlBackend backend -> withBackend.applyAsInt(config, backend);
                case NodeGroupSettings.Standalone _ ->
                    throw new IllegalStateException("no file configures such a group");
            };
        } catch (GroupStartException | GroupChangeException e) {
            return failWithExitCode(EXIT_FAILED, String.valueOf(e.getMessage()));
        }
    }

    /** Prints a progress line and flushes it, because the user is waiting. */
    private void printProgress(String line) {
        out().println(line);
        out().flush();
    }
}
