using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>A table as the parts of a statement leave it. Each part is checked against it, before anything is executed.</summary>
internal sealed class TableDraft(DefinitionCatalog catalog, TableSpec spec, EvaluationContext context)
{
    public TableSpec Spec { get; set; } = spec;

    public DefinitionCatalog Catalog => catalog;

    public EvaluationContext Context => context;

    public TableRef Name => new(catalog.Database.Name, Spec.Name);

    /// <summary>The name without the schema.</summary>
    public string LocalName => QualifiedNames.LocalOf(Spec.Name);

    public ColumnSpec? FindColumn(string name) => Spec.Columns.FirstOrDefault(column => column.Name == name);

    public ColumnSpec ColumnOf(Identifier name) => FindColumn(name.Text) ?? throw Missing(name);

    public SqlException Missing(Identifier column) =>
        new(SqlStates.UndefinedColumn, $"column \"{column.Text}\" of relation \"{LocalName}\" does not exist", column.Offset);

    public SqlException Exists(Identifier column) =>
        new(SqlStates.DuplicateColumn, $"column \"{column.Text}\" of relation \"{LocalName}\" already exists", column.Offset);

    public void AddColumn(ColumnSpec column, int offset) => Spec =
        FindColumn(column.Name) is not null ? throw Exists(new(column.Name, IsQuoted: true, offset))
        : Spec.Columns.Length < GeoLimits.ColumnsMax ? Spec with { Columns = Spec.Columns.Add(column) }
        : throw new SqlException(SqlStates.TooManyColumns, $"tables can have at most {GeoLimits.ColumnsMax} columns", offset);

    /// <summary>Returns a new column whose sequence gets a number if its usual name is taken, as in PostgreSQL.</summary>
    public ColumnSpec WithFreeSequenceName(ColumnSpec column)
    {
        return SerialNames.With(Spec, column, DefinitionNames.Generated(LocalName, [column.Name], "seq", name => !IsFree(name)));

        // The statement may have dropped the column that had the name.
        bool IsFree(string name) => QualifiedNames.Beside(Spec.Name, name) is var stored && !catalog.HasRelation(stored)
            && (catalog.SerialOf(stored)?.Table.Name ?? Spec.Name) == Spec.Name
            && !Spec.Columns.Any(one => one.Sequence is not null && SerialNames.Of(Spec, one) == name);
    }

    public void SetColumn(ColumnSpec column) =>
        Spec = Spec with { Columns = [.. Spec.Columns.Select(one => one.Name == column.Name ? column : one)] };

    /// <summary>Renames a column that is in no index, check or foreign key.</summary>
    public void RenameUnusedColumn(string column, string name) => Spec = Spec with
    {
        Columns = [.. Spec.Columns.Select(one => one.Name == column ? one with { Name = name } : one)],
        PrimaryKey = [.. Spec.PrimaryKey.Select(one => one == column ? name : one)],
        Locality = Spec.Locality is TableLocality.RegionalByRow byRow && byRow.Column == column
            ? byRow with { Column = name } : Spec.Locality,
    };

    public bool ComputesRegionFrom(string column) =>
        Spec.Locality is TableLocality.RegionalByRow { As: { } rule } && rule.Cases.Any(one => one.When.Any(test => test.Column == column));

    /// <summary>Binds a condition. The id of each column is its position.</summary>
    public Expression Bind(ExpressionSyntax condition, EvaluationContext other) => SchemaExpressions.BindCheck(
        condition, Spec.Name, [.. Spec.Columns.Select(static one => new SqlColumn(one.Name, RowLayout.TypeOf(one).Sql, one.Nullable))],
        other);

    /// <summary>Returns an expression that the rows of the table are to get. They are computed with the path of a new session.</summary>
    public Expression ForExistingRows(Expression value, int offset) =>
        catalog.Path.Key != SearchPath.Public.Key && value.Contains(SessionFunctions.ReadsPath)
            ? throw SqlException.Unsupported("a value for existing rows that depends on the search path", offset)
            : value;

    /// <summary>Returns the names of the columns that a bound condition uses.</summary>
    public List<string> ColumnsIn(Expression condition)
    {
        var positions = new SortedSet<int>();
        Collect(condition);
        return [.. positions.Select(position => Spec.Columns[position].Name)];

        void Collect(Expression node)
        {
            if (node is ColumnRef column)
            {
                positions.Add(column.Column);
            }

            foreach (var child in node.Children)
            {
                Collect(child);
            }
        }
    }

    public CheckSpec AddCheck(CheckSyntax syntax) => AddCheck(syntax, context);

    /// <summary>Adds the check of another table. Its literals are in the form for the default settings.</summary>
    public void AddStoredCheck(CheckSyntax syntax) => AddCheck(syntax, new());

    private CheckSpec AddCheck(CheckSyntax syntax, EvaluationContext written)
    {
        if (Spec.Checks.Length == GeoLimits.ChecksMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"tables can have at most {GeoLimits.ChecksMax} checks", syntax.Offset);
        }

        syntax = syntax with { Condition = StoredTypeNames.Qualify(syntax.Condition, this) };
        var condition = Bind(syntax.Condition.Syntax, written);
        StoredExpression.CheckSize(syntax.Condition, condition);
        if (!ColumnSpecs.IsImmutable(condition))
        {
            throw SqlException.Unsupported("a check whose result can change while the row stays the same", syntax.Offset);
        }

        var name = syntax.Name is { } given ? FreeConstraintName(given)
            : DefinitionNames.Generated(LocalName, ColumnsIn(condition) is [var only] ? [only] : [], "check", HasConstraint);
        var text = written.Times.Changed == TimeUse.None ? syntax.Condition.Text
            : StoredLiterals.Fix(syntax.Condition, condition, written, Bind);
        var check = new CheckSpec(name, text);
        Spec = Spec with { Checks = Spec.Checks.Add(check) };
        return check;
    }

    /// <summary>Returns an index or key with its name, without adding it.</summary>
    public IndexSpec IndexOf(IndexSyntax syntax) => IndexOf(syntax, context);

    /// <summary>Does the same for the index of another table. Its literals are in the form for the default settings.</summary>
    public IndexSpec StoredIndexOf(IndexSyntax syntax) => IndexOf(syntax, new());

    private IndexSpec IndexOf(IndexSyntax syntax, EvaluationContext written)
    {
        if (syntax.Columns.Length > GeoLimits.KeyColumnsMax || syntax.Included.Length > GeoLimits.ColumnsMax)
        {
            throw new SqlException(SqlStates.TooManyColumns, $"an index can have at most {GeoLimits.KeyColumnsMax} columns", syntax.Offset);
        }

        var (role, label) = syntax.Form switch
        {
            IndexForm.PrimaryKey => (IndexRole.PrimaryKey, "pkey"),
            IndexForm.UniqueConstraint => (IndexRole.Unique, "key"),
            _ => (IndexRole.Index, "idx"),
        };
        var elements = new IndexElements(this, written);
        var all = syntax.Columns
            .Select(part => (Element: elements.ElementOf(part), Order: new IndexOrder(part.IsDescending, part.HasNullsFirst))).ToList();
        ImmutableArray<string> columns = [.. all.Select(static part => part.Element).Distinct()];
        ImmutableArray<IndexOrder> orders = [.. all.DistinctBy(static part => part.Element).Select(static part => part.Order)];
        if (role != IndexRole.Index && columns.Length < syntax.Columns.Length)
        {
            throw new SqlException(SqlStates.DuplicateColumn, "a column appears twice in the constraint", syntax.Offset);
        }

        string[] included = [.. syntax.Included.Select(column => ColumnOf(column).Name)];
        var parts = all.Select(part => elements.NameOf(part.Element)).Concat(included);
        var name = syntax.Name is { } given ? FreeIndexName(given, role) : DefinitionNames.Generated(
            LocalName, role == IndexRole.PrimaryKey ? [] : parts, label, one => HasRelation(one) || HasConstraint(one));

        // Every index contains the stored key.
        var index = new IndexSpec(name, columns, Unique: syntax.Form != IndexForm.Index)
        {
            Role = role,
            Predicate = elements.PredicateOf(syntax),
            Functions = elements.ListFunctions(),
            NullsNotDistinct = syntax.NullsNotDistinct,
            Storing = [.. included.Where(column => !columns.Contains(IndexSpec.ElementOf(column))).Except(Spec.PrimaryKey)],
        };

        return index.IsComputed || orders.Any(static order => order != default)
            ? IndexExpressions.WithColumnNames(index with { Orders = orders }, Spec, static column => column)
            : index;
    }

    public void AddIndex(IndexSpec index, int offset) => Spec = Spec.Indexes.Length < GeoLimits.IndexesMax
        ? Spec with { Indexes = Spec.Indexes.Add(index) }
        : throw new SqlException(SqlStates.LimitExceeded, $"tables can have at most {GeoLimits.IndexesMax} indexes", offset);

    public SqlException SecondPrimaryKey(int offset) =>
        new(SqlStates.InvalidTableDefinition, $"multiple primary keys for table \"{LocalName}\" are not allowed", offset);

    /// <summary>True if a relation in the schema of the table has a name.</summary>
    public bool HasRelation(string name) => QualifiedNames.Beside(Spec.Name, name) is var stored
        && (stored == Spec.Name || catalog.HasTable(stored) || PrimaryKeys.IndexNamesOf(Spec).Contains(name)
            || catalog.OwnersOf(stored).Any(owner => owner.Name != Spec.Name));

    public static bool HasConstraint(TableSpec table, string name) => name == PrimaryKeys.NameOfStored(table)
        || table.Checks.Any(check => check.Name == name) || table.Indexes.Any(index => index.Name == name && index.Role != IndexRole.Index)
        || table.ForeignKeys.Any(key => key.Name == name);

    public bool HasConstraint(string name) => HasConstraint(Spec, name);

    public string FreeConstraintName(Identifier name) => !HasConstraint(name.Text) ? name.Text : throw new SqlException(
        SqlStates.DuplicateObject, $"constraint \"{name.Text}\" for relation \"{LocalName}\" already exists", name.Offset);

    public string FreeRelationName(Identifier name) =>
        HasRelation(name.Text) ? throw DefinitionCatalog.Exists(name) : name.Text;

    public string FreeIndexName(Identifier name, IndexRole role) => HasRelation(name.Text) ? throw DefinitionCatalog.Exists(name)
        : role == IndexRole.Index ? name.Text : FreeConstraintName(name);
}
