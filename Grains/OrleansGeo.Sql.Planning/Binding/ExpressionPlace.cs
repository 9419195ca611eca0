using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The kinds of expressions in the definition of a table.</summary>
internal enum PlaceKind
{
    Check,
    Default,
    Generated,
    IndexPart,
    IndexPredicate,

    /// <summary>The USING of a new type.</summary>
    Conversion,

    /// <summary>The WHEN of a trigger. It has all columns twice: those of OLD, and then those of NEW.</summary>
    Condition,
}

/// <summary>The place of an expression in the definition of a table. The id of each column in its tree is the position here.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Table">The stored name of the table.</param>
/// <param name="Columns">The columns that it can read.</param>
/// <param name="Target">The type of the column that gets its value, or null.</param>
internal sealed record ExpressionPlace(PlaceKind Kind, string Table, IReadOnlyList<SqlColumn> Columns, SqlType? Target = null)
{
    /// <summary>The place in a message.</summary>
    public string Name => Kind switch
    {
        PlaceKind.Check => "check constraint",
        PlaceKind.Default => "DEFAULT expression",
        PlaceKind.Generated => "column generation expression",
        PlaceKind.IndexPart => "index expression",
        PlaceKind.IndexPredicate => "index predicate",
        PlaceKind.Condition => "trigger WHEN condition",
        _ => "transform expression",
    };

    public bool IsOfIndex => Kind is PlaceKind.IndexPart or PlaceKind.IndexPredicate;

    /// <summary>The names of the rows that it can read.</summary>
    public string[] Rows => Kind == PlaceKind.Condition ? ["old", "new"] : [QualifiedNames.LocalOf(Table)];

    public static ExpressionPlace OfDefault(SqlType type) => new(PlaceKind.Default, Table: "", [], type);

    /// <summary>Returns the name of the row that has the column with an id, as SQL writes it.</summary>
    public string NameOfRow(int id) => Kind == PlaceKind.Condition ? Rows[id / Columns.Count] : Identifiers.Quote(Rows[0]);

    /// <summary>Does the same for the column itself.</summary>
    public string NameOfColumn(int id) =>
        (Kind == PlaceKind.Condition ? $"{NameOfRow(id)}." : "") + Identifiers.Quote(Columns[id % Columns.Count].Name);

    /// <summary>Returns the scope of its expression.</summary>
    public Scope ScopeIn(BindingContext statement)
    {
        var scope = Scope.Outermost(statement);
        return Kind == PlaceKind.Default
            ? scope with { Clause = new($"{Name}s") { ForbidsColumns = true, Types = TypeResolution.Among([Target!]) } }
            : scope with { Clause = new($"{Name}s"), Relations = [.. Rows.Select(RowOf)] };

        Relation RowOf(string name) =>
            new(name, [.. Columns.Select(one => NamedValue.Of(one, new ColumnRef(scope.AddColumn(one.Name, one.Type).Id, one.Type)))])
            {
                Schema = Kind == PlaceKind.Condition ? null : QualifiedNames.SchemaOf(Table),
                Table = QualifiedNames.LocalOf(Table),
                Source = Table,
            };
    }

    /// <summary>Returns each of the <see cref="Rows"/> as one value.</summary>
    public Expression[] WholeRows()
    {
        var shown = Columns.Index().Where(static one => !one.Item.IsHidden).ToList();
        var fields = shown.Select(static one => new RecordField(one.Item.Name, one.Item.Type));
        var shape = new RecordShape([.. fields], QualifiedNames.LocalOf(Table)) { Source = Table };
        return
        [
            .. Rows.Select((_, row) =>
                RecordForms.Row(shape, [.. shown.Select(one => new ColumnRef((row * Columns.Count) + one.Index, one.Item.Type))])),
        ];
    }
}
