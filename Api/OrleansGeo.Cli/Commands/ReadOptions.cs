using System.CommandLine;

namespace OrleansGeo.Cli.Commands;

/// <summary>The options for how fresh a read must be.</summary>
internal sealed class ReadOptions
{
    private readonly Option<int?> _maxAge =
        CommandFactory.Number("--max-age-ms", "allow rows that are up to N milliseconds old, so that a replica nearby can answer");

    private readonly Option<string?> _at = CommandFactory.Text(
        "--at", "TIME", "read the rows as they were at a time (RFC 3339) or version, by default up to 25 hours ago");

    /// <summary>All options, to add to a command.</summary>
    public IEnumerable<Symbol> All => [_maxAge, _at];

    /// <summary>Returns the consistency level in the form of <c>Geo-Consistency</c>; null for a strong read.</summary>
    public string? Of(CliSession session) => (session.Get(_maxAge), session.Get(_at)) switch
    {
        (not null, not null) => throw CommandFailedException.Usage("--max-age-ms and --at exclude each other"),
        ({ } age, _) => $"bounded;max-ms={age}",
        (_, { } at) when HlcTimestamp.TryParse(at, out _) || DatumText.TryParse(DatumType.Timestamp, at, out _, out _) => $"at;ts={at}",
        (_, { } at) => throw CommandFailedException.Usage($"--at must be a time such as 2026-01-31T12:00:00Z, or a version, not '{at}'"),
        _ => null,
    };

    /// <summary>Returns the consistency level of a command that can also read in an open transaction.</summary>
    public string? Of(CliSession session, Option<string?> transaction)
    {
        var level = Of(session);
        if (level is not null && session.Get(transaction) is not null)
        {
            throw CommandFailedException.Usage("a transaction reads at one time; give --at to 'geo txn begin' instead");
        }

        return level;
    }
}
