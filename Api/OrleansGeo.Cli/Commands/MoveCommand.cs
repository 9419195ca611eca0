using System.CommandLine;
using System.Net.Sockets;
using Npgsql;
using OrleansGeo.Cli.Moving;
using OrleansGeo.Cli.Moving.Checking;
using OrleansGeo.Cli.Moving.Proposing;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command that moves a database of PostgreSQL into the cluster while it is in use.</summary>
internal sealed class MoveCommand(CommandFactory cli)
{
    private const int DefaultJobs = 4;
    private const int JobsMax = 16;
    private const int DefaultWarningMegabytes = 1_000;
    private const int DefaultSplitMegabytes = 250;

    private readonly Argument<string> _source = new("SOURCE") { Description = $"the database of PostgreSQL, as {SourceAddress.Form}" };
    private readonly Argument<string> _database = cli.Database();
    private readonly Option<bool> _check = new("--check") { Description = "change nothing: list the obstacles, and propose localities" };
    private readonly Option<bool> _finish = new("--finish") { Description = "end the move as soon as the source is no longer written" };
    private readonly Option<bool> _abort = new("--abort") { Description = "give the move up: remove its slot and publication" };
    private readonly Option<bool> _partial = new("--partial") { Description = "leave out all objects that cannot arrive" };
    private readonly Option<int?> _jobs = CommandFactory.Number("--jobs", $"connections that copy or compare (default {DefaultJobs})");

    private readonly Option<string[]> _leftOut = CommandFactory.Value<string[]>(
        "--leave-out", "OBJECT", "an object to leave out, named as --check does, such as 'index public.by_tags'; also several");

    private readonly Option<int?> _split = CommandFactory.Number(
        "--split-megabytes", $"copy a larger table in ranges, so that its copy can continue (default {DefaultSplitMegabytes})");

    private readonly Option<int?> _warning = CommandFactory.Number(
        "--warn-megabytes", $"warn when the slot keeps so much log on the source (default {DefaultWarningMegabytes})");

    private readonly Option<string?> _localities = CommandFactory.Text(
        "--localities", "FILE",
        "file with the localities of the tables. --check writes it if it is missing, by default as DATABASE.localities");

    private readonly Option<string[]> _readers = CommandFactory.Value<string[]>(
        "--reader", "USER", "a user of the source that only reads, for whose sessions --finish does not wait; also several");

    private readonly Option<string[]> _addresses = CommandFactory.Value<string[]>(
        "--sql-address", "HOST:PORT",
        $"SQL port of a node or load balancer, also several; by default port {TargetDatabase.DefaultPort} of each --url");

    private readonly Option<string?> _pgDump = CommandFactory.Text("--pg-dump", "FILE", "the program pg_dump, if not on PATH");

    /// <summary>Creates <c>geo move</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var command = new MoveCommand(cli);
        return cli.New(
            "move", "move a database of PostgreSQL here while it is in use: copy, follow and verify it", command.RunAsync,
            command._source, command._database, command._check, command._finish, command._abort, command._localities, command._partial,
            command._leftOut, command._readers, command._jobs, command._split, command._warning, command._addresses, command._pgDump);
    }

    private static async Task AbortAsync(Move move, CancellationToken cancellation)
    {
        await using var source = await move.Source.OpenAsync(cancellation);
        if (!await move.Slot.ExistsAsync(source))
        {
            move.Progress.Say($"The source has no slot or publication of a move into {move.Target.Name}.");
            return;
        }

        await move.Slot.DropAsync(source);
        move.Progress.Say(
            $"Removed the slot and the publication. Unless the move has printed its connection string, {move.Target.Name} is incomplete: "
            + "drop it, or continue the move with a new slot.");
    }

    private static async Task CheckAsync(CliSession session, Move move, string file)
    {
        var check = await MoveCheck.RunAsync(move, session.Cancellation);
        move.Progress.Dispose();
        foreach (var line in Finding.Describe(check.Findings))
        {
            await session.Output.WriteLineAsync(line);
        }

        await session.Output.FlushAsync(session.Cancellation);
        if (move.Localities is null && check.Plan is { Tables.IsEmpty: false })
        {
            await using var source = await move.Source.OpenAsync(session.Cancellation);
            var proposal = new LocalityProposal(await TableShapes.ReadAsync(source, check.Plan, check.Regions), check.Regions);
            await File.WriteAllLinesAsync(file, proposal.ToLines(), session.Cancellation);
            move.Progress.Say($"Wrote a locality for each table to {file}. Edit it, and check again.");
            move.Progress.Say(proposal.Summarize());
        }

        if (check.RefusalOf(move) is { } refusal)
        {
            throw refusal;
        }

        move.Progress.Say(
            $"The move can begin: run this command without --check{(File.Exists(file) ? $", and with --localities {file}" : "")}. "
            + "docs/compatibility.md lists what your statements may notice.");
    }

    private static async Task PurgeAsync(CliSession session, string database)
    {
        try
        {
            var dropped = (await session.SendAsync(RestRequest.Get(RestPath.Of("dropped-databases")))).Json.Items("databases");
            foreach (var kept in dropped.Where(kept => kept.Text("name") == database))
            {
                await session.SendAsync(RestRequest.Post(RestPath.Of("databases", kept.Text("keptAs"), "purge")));
            }
        }
        catch (CommandFailedException failed)
        {
            session.WriteMessage($"The empty database of the check stays among the dropped ones for a day: {failed.Message}");
        }
    }

    private static string AddressOf(string text)
    {
        if (!Uri.TryCreate($"postgres://{text}", UriKind.Absolute, out var url)
            || url is not { UserInfo: "", PathAndQuery: "/", Port: > 0 })
        {
            throw CommandFailedException.Usage($"--sql-address must be HOST:PORT, such as localhost:{TargetDatabase.DefaultPort}");
        }

        return url.Authority;
    }

    private async Task RunAsync(CliSession session)
    {
        var address = SourceAddress.Parse(session.Get(_source), session.Host.Variable);
        SourceAddress.ClearVariables();
        CheckOptions(session);
        var file = session.Get(_localities) ?? $"{session.Get(_database)}.localities";
        var hasFile = session.Get(_check) ? File.Exists(file) : session.Get(_localities) is not null;
        var localities = hasFile ? LocalityFile.Read(file) : null;
        var addresses = session.Get(_addresses) is [_, ..] given
            ? given.Select(AddressOf)
            : session.Target.Nodes.Select(static node => $"{node.Host}:{TargetDatabase.DefaultPort}").Distinct(StringComparer.Ordinal);
        var target = new TargetDatabase(session.Get(_database), [.. addresses], session.Target);
        using var progress = new MoveProgress(session.Host);
        var side = $"the source {address}: ";
        try
        {
            var move = new Move(await SourceDatabase.FindAsync(address, session.Cancellation), target, progress, session.Host.Time)
            {
                Jobs = session.Get(_jobs) ?? DefaultJobs,
                SplitBytes = (session.Get(_split) ?? DefaultSplitMegabytes) * 1_000_000L,
                LeftOut = [.. session.Get(_leftOut) ?? []],
                PgDump = session.Get(_pgDump) ?? "pg_dump",
                PurgeAsync = name => PurgeAsync(session, name),
                Localities = localities,
                IsPartial = session.Get(_partial),
                Finishes = session.Get(_finish),
                Readers = [.. session.Get(_readers) ?? []],
                WarningBytes = (session.Get(_warning) ?? DefaultWarningMegabytes) * 1_000_000L,
            };
            if (session.Get(_abort))
            {
                await AbortAsync(move, session.Cancellation);
                return;
            }

            // A wrong address or key fails here, and is not tried again.
            side = $"the SQL port {string.Join(", ", target.Addresses)}: ";
            await target.ExistsAsync(session.Cancellation);
            side = "";
            if (session.Get(_check))
            {
                await CheckAsync(session, move, file);
                return;
            }

            await new MoveRun(move, session.Output).RunAsync(session.Cancellation);
        }
        catch (Exception failed) when (failed is NpgsqlException or SocketException or TimeoutException or UnauthorizedAccessException)
        {
            var code = failed is PostgresException or UnauthorizedAccessException ? ExitCodes.Failed : ExitCodes.NoAnswer;
            throw new CommandFailedException(code, side + MoveFailures.Describe(failed), MoveFailures.NextAfter(failed));
        }
    }

    private void CheckOptions(CliSession session)
    {
        Option<bool>[] modes = [_check, _finish, _abort];
        var mistake = modes.Count(mode => session.Get(mode)) > 1 ? "give only one of --check, --finish and --abort"
            : session.IsCurl || session.IsJson ? "a move has no single request, so it has neither --curl nor -o json"
            : session.Get(_jobs) is < 1 or > JobsMax ? $"--jobs must be between 1 and {JobsMax}"
            : session.Get(_readers) is [_, ..] && !session.Get(_finish) ? "--reader needs --finish"
            : session.Get(_database).Contains('/', StringComparison.Ordinal) ? "DATABASE must be the name of a database"
            : null;
        if (mistake is not null)
        {
            throw CommandFailedException.Usage(mistake, "geo move --help");
        }
    }
}
