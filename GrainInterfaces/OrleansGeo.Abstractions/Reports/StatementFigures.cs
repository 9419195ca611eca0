namespace OrleansGeo.Reports;

/// <summary>The executions of all statements of a database that differ only in their literals.</summary>
/// <param name="Database">The id of the database; zero for the default database while it has no record.</param>
/// <param name="Id">A hash of the text, which is the same on every node.</param>
/// <param name="Text">The text without literals. A long one is cut.</param>
[Encoded]
internal sealed record StatementFigures(long Database, long Id, string Text)
{
    /// <summary>The executions that have succeeded. All figures but those of errors and retries are about them.</summary>
    public long Calls { get; init; }

    public long Errors { get; init; }

    /// <summary>The rows that were returned or changed.</summary>
    public long Rows { get; init; }

    /// <summary>The rows and index entries that replicas have read.</summary>
    public long RowsRead { get; init; }

    /// <summary>How often a statement or its commit has begun again, without its client.</summary>
    public long Retries { get; init; }

    public double TotalMs { get; init; }

    public double MinMs { get; init; }

    public double MaxMs { get; init; }

    /// <summary>The sum of the squares of the times, from which their deviation follows.</summary>
    public double SquaredMs { get; init; }

    /// <summary>The time of the executions that have failed.</summary>
    public double ErrorMs { get; init; }

    /// <summary>The calls by the regions of the called nodes, in the order of their names.</summary>
    public ImmutableArray<RegionCalls> Regions { get; init; } = [];

    public double MeanMs() => Calls == 0 ? 0 : TotalMs / Calls;

    public double DeviationMs() => Calls == 0 ? 0 : Math.Sqrt(Math.Max(0, (SquaredMs / Calls) - (MeanMs() * MeanMs())));

    public double RoundTrips() => Regions.Sum(static region => region.RoundTrips);
}

/// <summary>The calls of a statement in one region. Statements that are sent together share their round trips.</summary>
[Encoded]
internal sealed record RegionCalls(string Region, long Calls, double RoundTrips, double TotalMs);

/// <summary>The statements of a database in the whole cluster, the most time first.</summary>
[Encoded]
internal sealed record StatementList(ImmutableArray<StatementFigures> Statements, ImmutableArray<MissingNode> Missing);

/// <summary>The number of statements whose figures a node has discarded.</summary>
[Encoded]
internal sealed record DiscardedStatements(int Count);

/// <summary>A statement as a slow request names it.</summary>
/// <param name="Database">The stored name of its database.</param>
/// <param name="Text">Its text without literals.</param>
[Encoded]
internal sealed record NamedStatement(string Database, string Text)
{
    /// <summary>The application_name of its connection; null without one.</summary>
    public string? Application { get; init; }
}
