using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using OrleansGeo.Api.Answers;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Views;

/// <summary>A database.</summary>
internal sealed record DatabaseView(
    string Name, long Id, string PrimaryRegion, string? SecondaryRegion, string? WitnessRegion, ImmutableArray<string> Regions,
    string Survive,
    string Placement, ImmutableArray<SuperRegion> SuperRegions, ImmutableArray<string> Tables)
{
    /// <summary>Those of <c>tables</c> that a restore or copy is still filling; left out if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<string>? UnfinishedTables { get; init; }

    /// <summary>Creates the view.</summary>
    public static DatabaseView Of(DatabaseInfo info) => new(
        info.Spec.Name, info.Id, info.Spec.PrimaryRegion, info.Spec.SecondaryRegion, info.Spec.WitnessRegion, info.Spec.Regions,
        SchemaWords.Of(info.Spec.Survive), SchemaWords.Of(info.Spec.Placement), info.Spec.SuperRegions,
        info.Tables)
    {
        UnfinishedTables = info.Tables.RemoveAll(static table => UnfinishedTableView.Of(table) is null) is [_, ..] names ? names : null,
    };
}

/// <summary>All databases.</summary>
internal sealed record DatabasesView(ImmutableArray<DatabaseView> Databases)
{
    /// <summary>Creates the view.</summary>
    public static DatabasesView Of(Listing<DatabaseInfo> listing) => new([.. listing.Items.Select(DatabaseView.Of)]);
}

/// <summary>A column. <c>Default</c> is a value of the column's type, or an expression such as <c>gen_random_uuid()</c>.</summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
internal sealed record ColumnView(
    string Name, string Type, bool Nullable, [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] JsonElement? Default)
{
    /// <summary>Earlier names, under which requests may still use the column and rows also have its value.</summary>
    public ImmutableArray<string>? FormerNames { get; init; }

    /// <summary>The type before the column was widened. Values that fit it are still returned in it.</summary>
    public string? FormerType { get; init; }

    /// <summary>The same as <c>default</c> if that is another expression than a random UUID; otherwise left out.</summary>
    public string? DefaultExpression { get; init; }

    /// <summary>The expression of SQL from which every write computes the column; left out unless it is generated.</summary>
    public string? GeneratedAs { get; init; }

    /// <summary>The declared type of SQL, whose limits and rounding hold for every write; left out if there is none.</summary>
    public string? SqlType { get; init; }

    /// <summary>The counter that numbers rows without a value; left out if there is none.</summary>
    public SequenceBody? Sequence { get; init; }

    /// <summary>True if <c>SELECT *</c> leaves the column out; otherwise left out.</summary>
    public bool? Hidden { get; init; }

    /// <summary>Creates the view.</summary>
    public static ColumnView Of(ColumnSpec column) => new(column.Name, SchemaWords.Of(column.Type), column.Nullable, DefaultOf(column))
    {
        DefaultExpression = column.HasRandomUuid ? null : column.DefaultFunction,
        GeneratedAs = column.GeneratedAs,
        SqlType = column.SqlType,
        Sequence = SequenceBody.Of(column.Sequence),
        Hidden = column.Hidden ? true : null,
    };

    /// <summary>Creates the view of the column at a position of a table.</summary>
    public static ColumnView At(TableInfo table, int position) => Of(table.Spec.Columns[position]) with
    {
        FormerNames = table.HistoryOf(position)?.FormerNames is [_, ..] names ? names : null,
        FormerType = table.HistoryOf(position) is { ReturnsFormerType: true, FormerType: { } type } ? SchemaWords.Of(type) : null,
    };

    private static JsonElement? DefaultOf(ColumnSpec column)
    {
        var value = column.DefaultFunction is { } function ? Datum.FromString(function) : column.Default ?? Datum.Null;
        return value.IsNull ? null : Json(value);
    }

    internal static JsonElement Json(Datum value) => JsonBuffer.ToElement(writer => DatumJson.Write(writer, value));
}

/// <summary>A region, and the conditions for a row to be in it: the columns that must have a value, or one of several values.</summary>
internal sealed record RegionCaseView(
    string Region, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] JsonObject? When = null)
{
    /// <summary>Creates the view.</summary>
    public static RegionCaseView Of(RegionCase region)
    {
        var tests = new JsonObject();
        foreach (var (column, among) in region.When)
        {
            tests[column] = new JsonArray([.. among.Select(value => JsonNode.Parse(ColumnView.Json(value).GetRawText()))]);
        }

        return new(region.Region, tests.Count == 0 ? null : tests);
    }
}

/// <summary>
/// The placement of a table's rows. For <c>regional</c>, <c>Region</c> is <c>primary</c> or the name of a region. For
/// <c>regional-by-row</c>, <c>Column</c> contains the region of each row, <c>As</c> is the rule that computes it, and <c>Rehome</c> says
/// when a row moves to the region of its users. For <c>global</c>, <c>Except</c> names regions whose strong reads go to the leaseholder.
/// </summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
internal sealed record LocalityView(string Type, string? Region = null)
{
    /// <summary>The region column.</summary>
    public string? Column { get; init; }

    /// <summary>The rule that computes the region.</summary>
    public ImmutableArray<RegionCaseView>? As { get; init; }

    /// <summary>When a row moves to the region of its users.</summary>
    public string? Rehome { get; init; }

    /// <summary>The parent in whose region each row is.</summary>
    public ParentBody? Follows { get; init; }

    /// <summary>Regions that writes of a global table do not wait for.</summary>
    public ImmutableArray<string>? Except { get; init; }

    /// <summary>Creates the view.</summary>
    public static LocalityView Of(TableLocality locality) => locality switch
    {
        TableLocality.Regional regional => new("regional", regional.Region ?? "primary"),
        TableLocality.Global global => new("global") { Except = global.Except.IsEmpty ? null : global.Except },
        TableLocality.RegionalByRow byRow => new("regional-by-row")
        {
            Column = byRow.Column,
            As = byRow.As is { } rule ? [.. rule.Cases.Select(RegionCaseView.Of)] : null,
            Rehome = SchemaWords.Of(byRow.Rehome),
            Follows = byRow.Follows is { } parent ? new(parent.Table, parent.Columns) : null,
        },
        _ => throw new System.Diagnostics.UnreachableException($"no view for {locality}"),
    };
}

/// <summary>
/// A secondary index. <c>State</c> is <c>ready</c>, <c>filling</c> while it is built, or <c>leaving</c> while it is dropped.
/// </summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
internal sealed record IndexView(string Name, ImmutableArray<string> Columns, bool Unique, ImmutableArray<string> Storing, string State)
{
    /// <summary>The order of each column, such as <c>desc nulls first</c>, if SQL has declared one.</summary>
    public ImmutableArray<string>? Order { get; init; }

    /// <summary>The condition of SQL that the rows of a partial index meet.</summary>
    public string? Where { get; init; }

    /// <summary>True if nulls count as equal in a unique index.</summary>
    public bool? NullsNotDistinct { get; init; }

    /// <summary>Creates the view.</summary>
    public static IndexView Of(IndexSpec index, IndexState state) =>
        new(index.Name, index.Columns, index.Unique, index.Storing, SchemaWords.Of(state.Phase))
        {
            Order = index.Orders.IsEmpty ? null : ImmutableArray.CreateRange(index.Orders, WordsOf),
            Where = index.Predicate,
            NullsNotDistinct = index.NullsNotDistinct ? true : null,
        };

    private static string WordsOf(IndexOrder order) =>
        $"{(order.IsDescending ? "desc" : "asc")} nulls {(order.HasNullsFirst ? "first" : "last")}";
}

/// <summary>
/// A table. <c>Survive</c> is the table's own survival goal; null if that of the database applies. <c>EffectiveSurvive</c> is the goal that
/// applies.
/// </summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
internal sealed record TableView(
    string Name, string Database, long Id, ImmutableArray<ColumnView> Columns, ImmutableArray<string> PrimaryKey,
    ImmutableArray<IndexView> Indexes, LocalityView Locality,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Survive, string EffectiveSurvive, string HomeRegion,
    ImmutableArray<string> Failover, int SchemaVersion)
{
    /// <summary>Earlier names, under which the rows can still be read and written.</summary>
    public ImmutableArray<string>? FormerNames { get; init; }

    /// <summary>When rows expire; left out if they never do.</summary>
    public ExpiryBody? Expiry { get; init; }

    /// <summary>How long old versions are kept; left out if the setting of the nodes applies.</summary>
    public KeepVersionsBody? KeepVersions { get; init; }

    /// <summary>The conditions that every row meets; left out if there are none.</summary>
    public ImmutableArray<CheckBody>? Checks { get; init; }

    /// <summary>The references to other tables; left out if there are none.</summary>
    public ImmutableArray<ForeignKeyBody>? ForeignKeys { get; init; }

    /// <summary>Only in the answer to an undo: the foreign keys from and to the table that are back.</summary>
    public ImmutableArray<UndroppedKeyView>? RestoredForeignKeys { get; init; }

    /// <summary>Only in the answer to an undo: the foreign keys from and to the table that could not be restored.</summary>
    public ImmutableArray<UndroppedKeyView>? LostForeignKeys { get; init; }

    /// <summary>Only in the answer to an undo: the triggers, checks and defaults that the table has lost.</summary>
    public ImmutableArray<string>? LeftOut { get; init; }

    /// <summary>Left out unless a restore or copy is still filling the table.</summary>
    public UnfinishedTableView? Unfinished { get; init; }

    /// <summary>Creates the view.</summary>
    public static TableView Of(TableInfo info) => new(
        info.Spec.Name, info.Database, info.Id, [.. info.ColumnIds.Select((_, at) => ColumnView.At(info, at))], info.Spec.PrimaryKey,
        [.. info.Spec.Indexes.Zip(info.IndexStates, IndexView.Of)],
        LocalityView.Of(info.Spec.Locality), info.Spec.Survive is { } goal ? SchemaWords.Of(goal) : null,
        SchemaWords.Of(info.EffectiveGoal), info.HomeRegion, info.Spec.Failover, info.SchemaVersion)
    {
        FormerNames = info.FormerNames.IsEmpty ? null : info.FormerNames,
        Expiry = ExpiryBody.Of(info.Spec.Expiry),
        KeepVersions = info.Spec.KeepVersions is { } kept ? new((long)kept.TotalSeconds) : null,
        Checks = info.Spec.Checks.IsEmpty ? null : [.. info.Spec.Checks.Select(CheckBody.Of)],
        ForeignKeys = info.Spec.ForeignKeys.IsEmpty ? null : [.. info.Spec.ForeignKeys.Select(ForeignKeyBody.Of)],
        Unfinished = UnfinishedTableView.Of(info.Spec.Name),
    };
}

/// <summary>All tables of a database.</summary>
internal sealed record TablesView(ImmutableArray<TableView> Tables)
{
    /// <summary>Creates the view.</summary>
    public static TablesView Of(Listing<TableInfo> listing) => new([.. listing.Items.Select(TableView.Of)]);
}

/// <summary>The words that the API uses for the values of enumerations.</summary>
internal static class SchemaWords
{
    /// <summary>Column types.</summary>
    public static (string Word, DatumType Value)[] Types { get; } = [.. ColumnType.All.Select(static type => (type.Name, type.Type))];

    /// <summary>Survival goals.</summary>
    public static (string Word, SurvivalGoal Value)[] Goals { get; } = [("zone", SurvivalGoal.Zone), ("region", SurvivalGoal.Region)];

    /// <summary>Placement policies.</summary>
    public static (string Word, PlacementPolicy Value)[] Placements { get; } =
        [("default", PlacementPolicy.Default), ("restricted", PlacementPolicy.Restricted)];

    /// <summary>When a row moves to the region of its users.</summary>
    public static (string Word, RehomePolicy Value)[] RehomePolicies { get; } =
        [("never", RehomePolicy.Never), ("on-write", RehomePolicy.OnWrite), ("on-access", RehomePolicy.OnAccess)];

    /// <summary>The states of indexes.</summary>
    public static (string Word, IndexPhase Value)[] IndexPhases { get; } =
        [("leaving", IndexPhase.Leaving), ("filling", IndexPhase.Filling), ("ready", IndexPhase.Ready)];

    /// <summary>Returns the word of an index state.</summary>
    public static string Of(IndexPhase phase) => WordOf(IndexPhases, phase);

    /// <summary>Returns the word of a policy.</summary>
    public static string Of(RehomePolicy policy) => WordOf(RehomePolicies, policy);

    /// <summary>Returns the word of a type.</summary>
    public static string Of(DatumType type) => WordOf(Types, type);

    /// <summary>Returns the word of a goal.</summary>
    public static string Of(SurvivalGoal goal) => WordOf(Goals, goal);

    /// <summary>Returns the word of a policy.</summary>
    public static string Of(PlacementPolicy placement) => WordOf(Placements, placement);

    private static string WordOf<T>((string Word, T Value)[] words, T value) =>
        words.First(word => EqualityComparer<T>.Default.Equals(word.Value, value)).Word;
}
