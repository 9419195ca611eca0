using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Definitions;

/// <summary>The calls of the store that execute a statement, and the remarks for its caller.</summary>
internal sealed class DefinitionPlan
{
    public List<Subcommand> Subcommands { get; init; } = [];

    public List<string> Notices { get; } = [];

    /// <summary>The foreign keys that the subcommands drop, each by the id of its table and its name.</summary>
    public HashSet<(long Table, string Name)> DroppedKeys { get; } = [];

    /// <summary>The foreign keys that count as new after the subcommands, so that no earlier SET CONSTRAINTS names them.</summary>
    public List<ForeignKeyName> RecreatedKeys { get; } = [];

    /// <summary>The objects that the statement drops. <see cref="DependentDrops"/> completes the plan from them.</summary>
    public List<ObjectDrop> Drops { get; } = [];

    /// <summary>The same for the uses of the collations and indexes that it drops, which have no records.</summary>
    public List<LostUse> Losses { get; } = [];

    /// <summary>The place in the text that the next subcommands come from.</summary>
    public int Offset { get; set; }

    /// <summary>The settings with which a rewrite computes its rows.</summary>
    public TimeSettings Times { get; init; } = SessionTimes.Default;

    /// <summary>The session in which functions are called for the existing rows; null for a request of REST.</summary>
    public SqlConnection? Connection { get; set; }

    /// <summary>The result of now() for the rows that it changes; null for the time at which it runs.</summary>
    public HlcTimestamp? Now { get; init; }

    /// <summary>True if the subcommands only prepare the statement, which must be planned again after them.</summary>
    public bool IsPreparation { get; set; }

    /// <summary>True if it rewrites the rows wherever a new type may round a value.</summary>
    public bool PrefersRewrite { get; init; }

    /// <summary>True if a subcommand gives a column a type without a rewrite, and fails with 0A000 if that would round a value.</summary>
    public bool MayRound { get; set; }

    /// <summary>Makes the plan for that case; null unless <see cref="MayRound"/>.</summary>
    public Func<DefinitionPlan>? WithRewrite { get; set; }

    /// <summary>True if <see cref="WithRewrite"/> avoids an error of this plan.</summary>
    public bool NeedsRewrite(SqlException failure) => WithRewrite is not null && failure.State == SqlStates.FeatureNotSupported;

    public void Add(Subcommand subcommand) => Subcommands.Add(subcommand with { Offset = Offset });

    /// <summary>Notes that the drop of something, such as "table orders", also drops a dependent.</summary>
    /// <exception cref="SqlException">The statement has no CASCADE.</exception>
    public void Cascade(Dependency dependency, string dropped, bool cascades, int offset)
    {
        if (!cascades)
        {
            throw new SqlException(SqlStates.DependentObjects, dependency.RefusalOf(dropped), offset);
        }

        Notices.Add(dependency.Notice);
    }

    /// <summary>Fails, unless the statement has IF [NOT] EXISTS. Then the error is only a notice.</summary>
    public void Skip(bool isExcused, SqlException error)
    {
        if (!isExcused)
        {
            throw error;
        }

        Notices.Add(NoticeOf(error));
    }

    /// <summary>Returns the same for an error that a concurrent change may still cause in the store.</summary>
    public static (string Code, string Notice)? Excuse(bool isExcused, string code, SqlException error) =>
        isExcused ? (code, NoticeOf(error)) : null;

    /// <summary>Refuses a count above its limit, with a message such as "tables can have at most 64 indexes".</summary>
    public static void CheckLimit(int count, int max, string owner, string things, int offset)
    {
        if (count > max)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"{owner} can have at most {max} {things}", offset);
        }
    }

    private static string NoticeOf(SqlException error) => $"{error.Message}, skipping";
}

/// <summary>One change of the catalog.</summary>
/// <param name="Request">The request of REST that has the effect of the subcommand, or the change that only a draft can make.</param>
internal closed record Subcommand(object Request)
{
    public int Offset { get; init; }

    /// <summary>The subcommand in the audit log.</summary>
    public AuditName Audited => this switch
    {
        OnTable one => one.Call.Audited!.Value,
        OnDatabase one => one.Call.Audited!.Value,
        Operation one => one.Call.Audited!.Value,
        Replace => new("rewriteTable", TablePath),
        Comment => new("setComment", TablePath),
        OnIndex one => new("changeIndex", $"{TablePath}/{one.Change.Index}"),
        OnForeignKey one => new("changeForeignKey", $"{TablePath}/{one.Change.Name}"),
        OnDefinition one => new(one.Action, TablePath),
        OnSequence one => new(one.Change is SequenceChange.Drop ? "dropSequence" : "changeSequence", TablePath),
        OnSchema(var database, { Collation: { } collation } change) =>
            new(change.Exists ? "createCollation" : "dropCollation", $"{database}/{QualifiedNames.Join(change.Name, collation.Name)}"),
        OnSchema(var database, var change) =>
            new(change.KeepsTables ? "setComment" : change.Exists ? "createSchema" : "dropSchema", $"{database}/{change.Name}"),
    };

    /// <summary>The existing table that it changes; null if there is none.</summary>
    public TableRef? Table => (Request as TableRequest<TableInfo>)?.Table ?? (Request as TableRequest<OperationInfo>)?.Table
        ?? (Request as TableReplacement)?.Table ?? (Request as CommentChange)?.Table ?? (Request as SequenceChange)?.Table
        ?? (Request as ForeignKeyChange)?.Table ?? (Request as DefinitionChange)?.Table ?? (Request as IndexChange)?.Table;

    /// <summary>True if a draft can make the change. Those of databases and of placement move data, which no rollback undoes.</summary>
    public bool FitsDraft => this is not OnDatabase && Request is not (ChangeDatabase or MoveTable);

    public TableEdit Edit => new(Request) { DroppedId = DroppedId, RemovedForeignKeys = RemovedForeignKeys, Sources = Sources };

    /// <inheritdoc cref="TableEdit.Sources"/>
    public ImmutableArray<TableDescriptor> Sources { get; init; } = [];

    /// <summary>The id of the database, table or index that the subcommand drops. A newer one with the same name must stay.</summary>
    public long? DroppedId { get; init; }

    /// <summary>The foreign keys that earlier subcommands remove, so that this one can drop its table. Its undo restores them.</summary>
    public IReadOnlyList<RemovedForeignKey>? RemovedForeignKeys { get; init; }

    /// <summary>The code of an error of the store that is only a notice.</summary>
    public (string Code, string Notice)? Excuse { get; init; }

    private string TablePath => $"{Table?.Database}/{Table?.Table}";

    public sealed record OnTable(StoreRequest<TableInfo> Call) : Subcommand(Call);

    /// <summary>A change that REST does not have. Only a draft can make it.</summary>
    public sealed record Replace(TableReplacement Change) : Subcommand(Change);

    /// <summary>Sets a comment in a table. Only a draft can do that.</summary>
    public sealed record Comment(CommentChange Change) : Subcommand(Change);

    /// <summary>Makes an index a constraint. Only a draft can do that.</summary>
    public sealed record OnIndex(IndexChange Change) : Subcommand(Change);

    /// <summary>Changes when a foreign key is checked. Only a draft can do that.</summary>
    public sealed record OnForeignKey(ForeignKeyChange Change) : Subcommand(Change);

    /// <summary>Changes or drops a view, routines, a type or triggers. Only a draft can do that.</summary>
    /// <param name="Change">The change.</param>
    /// <param name="Action">Its name in the audit log.</param>
    public sealed record OnDefinition(DefinitionChange Change, string Action) : Subcommand(Change);

    /// <summary>Changes or drops a sequence. Only a draft can do that.</summary>
    public sealed record OnSequence(SequenceChange Change) : Subcommand(Change);

    /// <summary>Creates or drops an empty schema, or sets its comment. Only a draft can do that.</summary>
    /// <param name="Database">The name of its database.</param>
    /// <param name="Change">The change.</param>
    public sealed record OnSchema(string Database, SchemaChange Change) : Subcommand(Change);

    public sealed record OnDatabase(StoreRequest<DatabaseInfo> Call) : Subcommand(Call);

    /// <summary>A call that begins an operation. The subcommand ends with that.</summary>
    /// <param name="Call">The call.</param>
    /// <param name="IsInEffect">Tells from the catalog whether the operation was done, when its record is not kept any more.</param>
    public sealed record Operation(StoreRequest<OperationInfo> Call, Func<SystemView, bool> IsInEffect) : Subcommand(Call)
    {
        /// <summary>The error if rows violate the change, instead of that of the operation.</summary>
        public SqlException? Violation { get; init; }

        /// <summary>Returns null for an operation that is done.</summary>
        public SqlException? ErrorOf(OperationRecord ended) => ended.State switch
        {
            OperationState.Done => null,

            // An index that is being built is dropped by its own operation, which then ends as cancelled or failed.
            _ when Call is WorkOnIndex { Work: IndexWork.Drop } && ended.Index is { IsWanted: false } => null,
            OperationState.Cancelled => new(SqlStates.QueryCanceled, $"the operation {ended.Id} was cancelled", Offset),
            _ => Violation?.At(Offset)
                ?? new(ended.FailureSqlState ?? SqlStates.WrongObjectState, ended.Index?.Failure ?? ended.Job!.Failure!, Offset),
        };
    }
}
