using NpgsqlTypes;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>An event in the source's log. Transactions follow each other whole, in the order of their commits.</summary>
internal abstract record Change
{
    /// <summary>Stands for a large value that an update has kept, which PostgreSQL does not send. No string has this character.</summary>
    public const string Unchanged = "\0";

    private Change()
    {
    }

    /// <summary>Replaces the unchanged values of a row by those that an earlier version has.</summary>
    public static void Fill(string?[] row, string?[] earlier)
    {
        for (var i = 0; i < row.Length; i++)
        {
            row[i] = row[i] is Unchanged ? earlier[i] ?? Unchanged : row[i];
        }
    }

    /// <summary>A transaction begins.</summary>
    /// <param name="Position">The position of its commit.</param>
    /// <param name="Identity">Its number and the time of its commit. A restored log reuses a position, but not with these.</param>
    /// <param name="CommittedAt">The time of its commit, as a timestamp of this process.</param>
    public sealed record Begin(NpgsqlLogSequenceNumber Position, string Identity, long CommittedAt) : Change;

    /// <summary>The transaction ends.</summary>
    public sealed record Commit : Change;

    /// <summary>A change of a table that is moved.</summary>
    public abstract record OfTable(SourceTable Table) : Change;

    /// <summary>A row with its stored columns. An insert has no old row, a deletion no new one. An old row may have only its key.</summary>
    public sealed record Row(SourceTable Table, string?[]? Old, string?[]? New) : OfTable(Table);

    /// <summary>A table has lost all rows.</summary>
    public sealed record Truncation(SourceTable Table) : OfTable(Table);

    /// <summary>A row has changed in a way that the target cannot follow.</summary>
    public sealed record Unusable(SourceTable Table, string Reason) : OfTable(Table);
}
