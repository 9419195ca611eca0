using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Catalog;

/// <summary>The tables that a statement can name.</summary>
internal interface ISqlCatalog : ICollationCatalog
{
    /// <summary>The name that current_database returns; null if the tables are in no database.</summary>
    string? DatabaseName => null;

    /// <summary>Returns the table with exactly this stored name, or null. See <see cref="QualifiedNames"/>.</summary>
    SqlTable? FindTable(string name);

    /// <summary>Returns the tables of a schema in which a serial or identity column has a sequence with an unusual name.</summary>
    IEnumerable<SqlTable> FindTablesOfSequence(string schema, string name) => [];

    /// <summary>Returns a table of pg_catalog or information_schema, or null.</summary>
    SystemTable? FindSystemTable(string schema, string name) => null;

    /// <summary>Returns a transition table of the trigger whose statement is bound, or null.</summary>
    SystemTable? FindTransitionTable(string name) => null;

    /// <summary>Returns the functions and procedures with a name.</summary>
    ImmutableArray<SqlRoutine> FindRoutines(string schema, string name) => [];

    /// <summary>Returns the function that a stored expression calls, or null.</summary>
    SqlRoutine? FindRoutine(ObjectLink link) => null;

    /// <summary>Does the same for the table and the column that have the counter of a sequence.</summary>
    (SqlTable Table, int Column)? FindSequence(ObjectLink link) => null;

    /// <summary>Returns the position of a linked column among the visible columns of its table or view, or null.</summary>
    int? FindField(ObjectLink link) => null;
}

internal sealed record SqlColumn(string Name, SqlType Type, bool IsNullable)
{
    /// <summary>The value for rows that are inserted without one, or null for NULL. The binder casts it to the type.</summary>
    public ColumnDefault? Default { get; init; }

    /// <summary>Whether <c>*</c> and an INSERT without a list of columns leave it out. It can be named.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Whether it is hidden and serves the store, as a region column does. It gets only a name that means nothing else.</summary>
    public bool IsImplicit { get; init; }

    /// <summary>Whether it is the hidden key of a table without one. A dump has all other columns.</summary>
    public bool IsRowId { get; init; }

    /// <summary>Gives a written value the spelling with which it is stored; null if the column keeps every value as it is.</summary>
    public ScalarFunction? AsStored { get; init; }

    /// <summary>The stored name of the first sequence of CREATE SEQUENCE that it owns, or null.</summary>
    public string? OwnedSequence { get; init; }

    /// <summary>The name of its own sequence; null for <c>table_column_seq</c>.</summary>
    public string? SequenceName { get; init; }
}

/// <summary>The source of the values of a column that a statement does not give.</summary>
internal abstract record ColumnDefault
{
    /// <summary>A value of the column's type.</summary>
    public sealed record Fixed(SqlValue Value) : ColumnDefault;

    /// <summary>An expression without columns, such as <c>now()</c>.</summary>
    /// <param name="Bind">Returns its tree. Most statements never need it.</param>
    public sealed record Evaluated(Func<Expression> Bind) : ColumnDefault;

    /// <summary>The next value of the column's own sequence.</summary>
    /// <param name="IsAlways">GENERATED ALWAYS: a statement may give a value only with OVERRIDING SYSTEM VALUE.</param>
    public sealed record Sequence(bool IsAlways) : ColumnDefault
    {
        /// <summary>Whether the column is a serial and not an identity, so that OVERRIDING USER VALUE keeps its value.</summary>
        public bool IsSerial { get; init; }
    }

    /// <summary>The next value of a sequence of CREATE SEQUENCE, which has this stored name.</summary>
    public sealed record NextValue(string Name) : ColumnDefault
    {
        /// <summary>True if the sequence is gone. Another one may have its name.</summary>
        public bool IsLost { get; init; }
    }

    /// <summary>An expression on the other columns, which holds after every INSERT and UPDATE. A statement cannot give a value.</summary>
    /// <param name="Bind">Returns its tree. The id of each column is its position.</param>
    public sealed record Computed(Func<Expression> Bind) : ColumnDefault;
}

/// <summary>A table as the binder and the optimiser see it.</summary>
/// <param name="Name">The stored name, which no table of another schema has.</param>
/// <param name="PrimaryKey">The positions of the columns of the primary key. It is empty if the table has none.</param>
/// <param name="Indexes">The secondary indexes that can be read.</param>
internal sealed record SqlTable(
    string Name, ImmutableArray<SqlColumn> Columns, ImmutableArray<int> PrimaryKey, ImmutableArray<SqlIndex> Indexes)
{
    public string Schema => QualifiedNames.SchemaOf(Name);

    /// <summary>The name without the schema.</summary>
    public string LocalName => QualifiedNames.LocalOf(Name);

    /// <summary>The row source's own description of the table.</summary>
    public object? Tag { get; init; }

    /// <summary>The positions of all columns in the order in which <c>*</c> and an alias take them; null for their own order.</summary>
    public ImmutableArray<int>? ColumnOrder { get; init; }

    /// <summary>The name of the primary key as a constraint.</summary>
    public string PrimaryKeyName { get; init; } = $"{Name}_pkey";

    /// <summary>The positions of the columns of a primary key that is only a unique index; else null.</summary>
    public ImmutableArray<int>? AddedPrimaryKey { get; init; }

    /// <summary>
    /// Unique keys that serve only ON CONFLICT. Their entries lack the order of SQL, or rows may differ only in what SQL does not see.
    /// </summary>
    public ImmutableArray<SqlIndex> ConflictKeys { get; init; } = [];

    /// <summary>True for a sequence of CREATE SEQUENCE. Its only column has the counter.</summary>
    public bool IsSequence { get; init; }

    /// <summary>Null unless it is a view. Its columns then have only names, because their types come from the query.</summary>
    public SqlView? View { get; init; }

    /// <summary>Whether its rows must pass checks, which the sink knows.</summary>
    public bool HasChecks { get; init; }

    /// <summary>
    /// Returns the checks that the plan must make, because they call functions or read the session; null for none. Each fails for a row
    /// that violates it. The id of each column is its position.
    /// </summary>
    public Func<ImmutableArray<Expression>>? CallingChecks { get; init; }

    /// <summary>The kinds of its enabled triggers. The host of a statement knows the rest.</summary>
    public ImmutableArray<(TriggerEvent Event, bool IsBefore, bool IsForRows)> Triggers { get; init; } = [];

    /// <summary>Null unless its rows follow a parent: the position of the region column, and those that name the parent.</summary>
    public (int Region, ImmutableArray<int> Columns)? Following { get; init; }

    /// <summary>The positions of the columns of each key whose parent may show where a row is. That of FOLLOWS comes first.</summary>
    public ImmutableArray<(string Parent, ImmutableArray<int> Columns)> PlacingKeys { get; init; } = [];

    /// <summary>The names of the tables that have a foreign key to this one.</summary>
    public ImmutableArray<string> ReferencedBy { get; init; } = [];

    /// <summary>A position that a read can ask for besides the columns. Its value is the <c>xmin</c> of the row.</summary>
    public int RowVersion => Columns.Length;

    /// <summary>Another such position. Its value is a bytea that identifies the stored row.</summary>
    public int RowHandle => Columns.Length + 1;

    /// <summary>Returns the positions of the columns of a primary key that is one of the <see cref="ConflictKeys"/>; else null.</summary>
    public ImmutableArray<int>? FindLoosePrimaryKey() =>
        AddedPrimaryKey is null && ConflictKeys.LastOrDefault(key => key.Name == PrimaryKeyName) is { } found
            ? [.. found.Columns.Select(static part => part.Column)]
            : null;

    /// <summary>Returns the columns of an index, or of the primary key for null.</summary>
    public ImmutableArray<SqlIndexColumn> KeyOf(SqlIndex? index) =>
        index?.Columns ?? [.. PrimaryKey.Select(column => new SqlIndexColumn(column))];
}
