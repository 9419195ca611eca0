using System.ComponentModel;
using System.Diagnostics;
using System.Text.RegularExpressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>Reads the schema of the source with pg_dump, which knows every version of PostgreSQL and the order of the objects.</summary>
internal static partial class SchemaDump
{
    // pg_dump fails if an object is dropped or locked while it runs.
    private const int RunsMax = 5;
    private const int PollsUntilMessage = 15;
    private const string Name = """("[^"]*"|[^" ])+""";

    private static readonly TimeSpan s_pollTime = TimeSpan.FromMilliseconds(200);

    // pg_dump keeps its locks while it waits for another. It must give up before a transaction of the application finds a deadlock.
    private static readonly string[] s_arguments =
    [
        "--schema-only", "--no-owner", "--no-acl", "--no-tablespaces", "--no-publications", "--no-subscriptions", "--no-security-labels",
        "--no-password", "--encoding=UTF8", "--lock-wait-timeout=500",
    ];

    [GeneratedRegex(@"^-- Name: (?<name>.*); Type: (?<kind>[A-Z ]+); Schema: (?<schema>.*); Owner: ", RegexOptions.Multiline, 1_000)]
    private static partial Regex Heading { get; }

    [GeneratedRegex(@"^-- Dumped by pg_dump version (?<major>\d+)", RegexOptions.Multiline, 1_000)]
    private static partial Regex Program { get; }

    // These have no effect on the target, and routine maintenance changes them.
    [GeneratedRegex(
        $"^(SET default_|ALTER (TABLE|INDEX|MATERIALIZED VIEW) (ONLY )?{Name} "
        + $@"(CLUSTER ON |ALTER COLUMN {Name} SET (STATISTICS |STORAGE |COMPRESSION |\()))",
        RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex Tuning { get; }

    /// <summary>Returns the objects in an order in which they can be created, and the major version of pg_dump.</summary>
    public static async Task<(ImmutableArray<DumpedObject> Objects, string Version)> ReadAsync(Move move, CancellationToken cancellation)
    {
        for (var run = 1; ; run++)
        {
            await AwaitUnlockedAsync(move, cancellation);
            var (output, error) = await RunAsync(move, cancellation);
            if (output is not null)
            {
                return (Parse(output), Program.Match(output).Groups["major"].Value);
            }

            if (run == RunsMax)
            {
                throw MoveFailures.Stop(
                    $"the schema of the source cannot be read: {error}",
                    $"give the user the missing right, or name a pg_dump of version {move.Source.Version} or later with --pg-dump");
            }
        }
    }

    /// <summary>Splits a dump in plain format. It leaves out its settings, the commands of psql, and what only tunes PostgreSQL.</summary>
    public static ImmutableArray<DumpedObject> Parse(string dump)
    {
        var objects = new List<DumpedObject>();
        for (var offset = 0; SqlPiece.Read(dump, offset) is { Kind: not SqlPieceKind.End } first;)
        {
            // Only comments are between two statements, so the body of a function cannot pass for a heading.
            if (Heading.Match(dump[offset..first.Start]) is { Success: true, Groups: var heading })
            {
                objects.Add(new(heading["kind"].Value, heading["schema"].Value is not "-" and var s ? s : "", heading["name"].Value, []));
            }

            var end = dump[first.Start] == '\\' ? (dump + "\n").IndexOf('\n', first.Start) : EndOfStatement(dump, first);
            var statement = dump[first.Start..end];
            offset = Math.Min(end + 1, dump.Length);
            if (objects.Count > 0 && statement[0] != '\\' && !Tuning.IsMatch(statement))
            {
                var isStored = objects[^1].Kind is DumpedObject.Table or "INDEX" or "CONSTRAINT";
                statement = isStored ? WithoutStorageParameters(statement) : statement;
                objects[^1] = objects[^1] with { Statements = objects[^1].Statements.Add(statement) };
            }
        }

        return [.. objects.Where(static dumped => !dumped.Statements.IsEmpty)];
    }

    // If the source is down, this fails with an error after which the move waits for it.
    private static async Task AwaitUnlockedAsync(Move move, CancellationToken cancellation)
    {
        const string Query = $"""
            SELECT format('%s, which process %s has locked', c.oid::regclass, pid) FROM pg_locks
            JOIN pg_database d ON d.oid = database JOIN pg_class c ON c.oid = relation JOIN pg_namespace n ON n.oid = relnamespace
            WHERE datname = current_database() AND mode = 'AccessExclusiveLock' AND relkind IN ('r', 'p', 'v') AND {SourceTable.UserSchema}
            """;
        await using var source = await move.Source.OpenAsync(cancellation);
        for (var polls = 1; await source.ValueAsync(Query) is { } locked; polls++)
        {
            if (polls == PollsUntilMessage)
            {
                move.Progress.Say($"The dump of the schema waits for {locked}.");
            }

            await Task.Delay(s_pollTime, move.Time, cancellation);
        }
    }

    private static string WithoutStorageParameters(string statement)
    {
        var words = SqlWord.Split(statement).FindAll(static word => word.Depth == 0);
        var at = words.FindIndex(static word => word.Text == "WITH");
        return at > 0 && words.ElementAtOrDefault(at + 1).Text == "("
            ? statement[..words[at - 1].End] + statement[words[at + 2].End..]
            : statement;
    }

    // Returns no output if the program has failed.
    private static async Task<(string? Output, string Error)> RunAsync(Move move, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo(move.PgDump, s_arguments)
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = CopyLine.Encoding,
        };
        foreach (var (name, value) in move.Source.Route.Variables)
        {
            start.Environment[name] = value;
        }

        start.Environment["PGAPPNAME"] = DatabaseConnection.Application;
        start.Environment["PGOPTIONS"] = move.Source.Options;
        try
        {
            var ended = await Process.RunAndCaptureTextAsync(start, cancellation);
            return (ended.ExitStatus.ExitCode == 0 ? ended.StandardOutput : null, ended.StandardError.Trim());
        }
        catch (Win32Exception)
        {
            throw CommandFailedException.Usage(
                $"{move.PgDump} cannot be started",
                $"install the client programs of PostgreSQL {move.Source.Version} or later, or give --pg-dump");
        }
    }

    private static int EndOfStatement(string dump, SqlPiece piece)
    {
        for (var depth = 0; piece.Kind != SqlPieceKind.End; piece = SqlPiece.Read(dump, piece.End))
        {
            var symbol = piece.Kind == SqlPieceKind.Symbol ? dump[piece.Start] : ' ';
            depth += symbol switch { '(' => 1, ')' => -1, _ => 0 };
            if (symbol == ';' && depth == 0)
            {
                break;
            }
        }

        return piece.Start;
    }
}
