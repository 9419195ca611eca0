using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>The transaction of several requests to which a statement belongs.</summary>
internal enum BlockKind
{
    None,
    Locking,
    Optimistic,
}

/// <summary>One part of a request. Positions in its errors count from its own beginning, so they are the same on every node.</summary>
/// <param name="Scope">The state of the request.</param>
/// <param name="Whole">The request.</param>
/// <param name="Part">The statements.</param>
/// <param name="Name">The name under which its outcome is recorded; none if only this node executes it, once.</param>
internal sealed record PartRequest(RequestState Scope, ExecuteSql Whole, ScriptPart Part, RequestName Name)
{
    /// <summary>Work that conflicts more often than this makes no progress, so it does not move its deadline.</summary>
    public const int ProlongedRetriesMax = 2;

    /// <summary>The region that holds its record if its first table is regional by row; null for the first partition.</summary>
    public string? RecordRegion { get; init; } = Scope.ForwardedAs is null ? Scope.Options.Region : Whole.Sql.RecordRegion;

    /// <summary>The retries of its request before it began.</summary>
    public int RetriesBefore { get; } = Scope.Whole.Statistics.Retries;

    /// <summary>
    /// Its state, if this attempt may move the deadline; else null. The record of a write that another node may also execute is kept
    /// for minutes only, unless the client has named it.
    /// </summary>
    public RequestState? ProlongedScope =>
        Scope.Deadline.MayProlong && Scope.Whole.Statistics.Retries - RetriesBefore <= ProlongedRetriesMax
        && (!Name.IsSome || Scope.Options.IdempotencyKey is not null)
            ? Scope
            : null;

    /// <summary>The block of the statement, whose transaction may have begun long before.</summary>
    public BlockKind Block { get; init; }

    /// <summary>The needs that its session has met. Null if no session on this node could meet others.</summary>
    public StatementNeeds? Granted { get; init; }

    /// <summary>The settings that differ from their defaults. Over REST, earlier statements of the transaction have set them.</summary>
    public ImmutableSortedDictionary<string, string> Settings
    {
        get => Whole.Sql.Connection?.Settings ?? field ?? SqlSession.NoSettings;
        init;
    }

    /// <summary>Null unless it has a <see cref="SqlConnection.Advisory"/>.</summary>
    public AdvisoryClient? Advisory { get; init; }

    /// <summary>The result of now() in a block without a connection; else null.</summary>
    public HlcTimestamp? Now { get; init; }

    /// <summary>The result of statement_timestamp() for a statement within another; else null.</summary>
    public HlcTimestamp? StatementBegan { get; init; }

    /// <summary>Takes a large result if its statement cannot run twice; null if that result is limited.</summary>
    public KeptResult? Kept { get; init; }

    /// <summary>The plans use no index that is younger than this timestamp; null for all indexes.</summary>
    public HlcTimestamp? IndexedAt { get; init; }

    /// <summary>True if the request has no statement but the queries and writes of this part.</summary>
    public bool IsWholeText => Part.First == 0 && Part.Queries.Length == Part.Statements.Length && EndsText;

    /// <summary>True if no statement of the request follows this part.</summary>
    public bool EndsText => Whole.Sql.Text.AsSpan(Part.Offset + Part.Length).TrimEnd().TrimEnd(';').IsWhiteSpace();

    /// <summary>
    /// True if its caller knows that it may write, and so does not simply retry it after an unknown outcome. A client of REST has no
    /// parser, and knows that only from the words of the text.
    /// </summary>
    public bool MayWrite => Part.FirstWritten is not null || Whole.Sql.Connection switch
    {
        null => Whole.Changes && (Part.CallsRoutines || Part.MayChange || Name.IsSome || Block != BlockKind.None),
        var connection => Part.Cursor is null && (Part.CallsRoutines || connection.MayWrite),
    };

    /// <summary>Returns the <see cref="Granted"/> of a statement that a session of this node has sent.</summary>
    /// <param name="part">The statement.</param>
    /// <param name="connection">The properties that it was sent with.</param>
    /// <param name="isLast">True if no other statement was sent after it.</param>
    public static StatementNeeds GrantedTo(ScriptPart part, SqlConnection connection, bool isLast) =>
        part.Needs | StatementNeeds.ExportedSnapshot
        | (isLast ? StatementNeeds.ChangesSettings : StatementNeeds.None)
        | (connection.Advisory is null ? StatementNeeds.ReleasesLocks : StatementNeeds.None)
        | (connection.CurrentValues is null ? StatementNeeds.None : StatementNeeds.CurrentValues);

    /// <summary>True if a plan may take or release advisory locks. It then runs on one node, and returns its rows at once.</summary>
    public bool UsesAdvisoryLocks(PartPlan plan) =>
        Advisory is not null && ((plan.Needs | Part.Needs) & StatementNeeds.AdvisoryLocks) != StatementNeeds.None;

    /// <inheritdoc cref="SqlErrors.OfFailure"/>
    public GeoError? ErrorOf(Exception failure) => SqlErrors.OfFailure(failure, Whole.Sql.Text, Part.Offset);

    /// <summary>
    /// Returns an error with the number of the statement that has caused it. Returns null if the error needs no number: a connection
    /// answers each statement in turn, and a conflict belongs to the whole transaction.
    /// </summary>
    public GeoError? Numbered(GeoError? error, SqlStatement statement) =>
        error is { Code: SqlErrors.Code, Kind: not GeoErrorKind.Conflict } && Whole.Sql.Connection is null
        && Part is { Inner: null, Statements.Length: > 1 }
            ? SqlErrors.InStatement(error, Part.Statements.TakeWhile(one => !ReferenceEquals(one, statement)).Count())
            : null;

    /// <summary>Returns null if the statements may truncate their tables, change their sequences, and lock their rows.</summary>
    public GeoError? RefusalOf(PartPlan plan) => RefusalOfTruncation(plan)
        ?? (plan.ChangesSequences ? RefusalOf("change a sequence") : plan.LocksRows ? RefusalOf("lock rows") : null);

    // TRUNCATE passes the triggers that guard DELETE. A temporary table belongs to the caller.
    private GeoError? RefusalOfTruncation(PartPlan plan) =>
        plan.Truncated.All(static table => TemporaryNames.IsTable(table.Spec.Name)) ? null : CallerStore.RefusalOf(Whole, RightLevel.Admin);

    private GeoError? RefusalOf(string action) => CallerStore.RefusalOfWrites(Whole) ?? (!Part.IsReadOnly ? null
        : ErrorOf(new SqlException(SqlStates.ReadOnlyTransaction, $"a read-only transaction cannot {action}", Part.Offset)));
}
