namespace OrleansGeo.Reports;

/// <summary>The statements and requests from one region that have used the same tables.</summary>
/// <param name="Region">The region of the called node.</param>
/// <param name="Read">The ids of the tables that they have only read, strongly.</param>
/// <param name="Written">The ids of the tables that they have written or locked.</param>
/// <param name="Calls">Their number.</param>
/// <param name="RoundTrips">The round trips between regions of all of them.</param>
[Encoded]
internal sealed record TableCalls(string Region, ImmutableArray<long> Read, ImmutableArray<long> Written, long Calls, long RoundTrips)
{
    public TableCallKind Kind { get; init; } = TableCallKind.Whole;
}

internal enum TableCallKind : byte
{
    /// <summary>A whole transaction.</summary>
    Whole = 1,

    /// <summary>A statement or step of an open transaction. It replicates nothing.</summary>
    Step = 2,

    /// <summary>The commit of an open transaction that has written or locked, with the tables of all its steps.</summary>
    Commit = 3,
}

/// <summary>The searches for the children of a foreign key that no key or index has served fully.</summary>
/// <param name="Table">The id of the table of the children.</param>
/// <param name="Key">The name of the foreign key.</param>
/// <param name="Searches">Their number.</param>
/// <param name="RowsRead">The rows that they have read.</param>
/// <param name="Children">The children among these rows.</param>
[Encoded]
internal sealed record ChildSearches(long Table, string Key, long Searches, long RowsRead, long Children);

/// <summary>The statements from one region that would find their rows of a table in one region if it followed a foreign key.</summary>
/// <param name="Table">The id of the table.</param>
/// <param name="Key">The name of the foreign key.</param>
/// <param name="Region">The region of the called node.</param>
/// <param name="Calls">Their number.</param>
/// <param name="RoundTrips">Those of their round trips that FOLLOWS could save.</param>
[Encoded]
internal sealed record CallsByParent(long Table, string Key, string Region, long Calls, long RoundTrips);

/// <summary>The statements and requests from one region that have named one tenant.</summary>
/// <param name="Region">The region of the called node.</param>
/// <param name="Calls">Their number.</param>
/// <param name="FarCalls">Those that have cost more round trips than their commit needs.</param>
[Encoded]
internal sealed record TenantCalls(string Region, long Calls, long FarCalls);

/// <summary>The calls of a tenant. Its key is personal data, which no node may store or log.</summary>
/// <param name="Table">The id of the table of the tenants.</param>
/// <param name="Key">The values of its primary key.</param>
/// <param name="Regions">The calls from each region.</param>
[Encoded]
internal sealed record TenantUse(long Table, ImmutableArray<Datum> Key, ImmutableArray<TenantCalls> Regions);

/// <summary>The use of the tables of a database that one node has seen in the last period.</summary>
[Encoded]
internal sealed record NodeTableUse(TimeSpan Period, ImmutableArray<TableCalls> Calls, ImmutableArray<ChildSearches> Searches)
{
    [Since(4)]
    public ImmutableArray<CallsByParent> ByParent { get; init; } = [];

    /// <summary>The tenants with the most calls. A tenant may occur twice.</summary>
    [Since(4)]
    public ImmutableArray<TenantUse> Tenants { get; init; } = [];

    /// <summary>The most calls of any one tenant that are missing in <see cref="Tenants"/>.</summary>
    [Since(4)]
    public long ForgottenCallsMax { get; init; }
}

internal enum AdviceKind : byte
{
    HomeRegion = 1,
    GlobalTable = 2,
    ForeignKeyIndex = 3,
    Follows = 4,
    TenantRegion = 5,
}

/// <summary>A change of the schema, or a move of a tenant, that would have made the recent work cheaper.</summary>
/// <param name="Kind">The kind of the change.</param>
/// <param name="Tables">The stored names of the tables that it changes.</param>
/// <param name="Reason">The evidence, in sentences.</param>
/// <param name="Statement">The SQL that makes the change.</param>
/// <param name="SavedRoundTrips">The round trips between regions that it would have saved, less those that it would have added.</param>
/// <param name="SavedRowsRead">The rows that need not have been read.</param>
[Encoded]
internal sealed record TableAdvice(
    AdviceKind Kind, ImmutableArray<string> Tables, string Reason, string Statement, long SavedRoundTrips, long SavedRowsRead);

/// <summary>The advice for a database, from its use in the last period.</summary>
[Encoded]
internal sealed record AdviceList(ImmutableArray<TableAdvice> Advice, TimeSpan Period, ImmutableArray<MissingNode> Missing);
