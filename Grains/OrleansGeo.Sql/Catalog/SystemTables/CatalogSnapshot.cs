using OrleansGeo.Rights;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// The system catalog as one request sees it, with its search path and its rights. It reads only the node's immutable view, and only
/// when it is asked, because every request has one.
/// </summary>
internal sealed class CatalogSnapshot(SystemView view, string database, SqlRights rights) : ISystemCatalog
{
    /// <summary>Clients connect to this database to create others. It seems to exist, without tables, unless it was created.</summary>
    public const string DefaultDatabase = "postgres";

    public const long DefaultDatabaseOid = 5;

    public string Database => database;

    public SearchPath Path { get; init; } = SearchPath.Public;

    /// <inheritdoc cref="DatabaseObjects.IsForDump"/>
    public bool IsForDump { get; init; }

    /// <summary>True for a dump with <see cref="DumpQuotes"/>.</summary>
    public bool QuotesAll { get; init; }

    public DatabaseObjects Objects => field ??= DatabaseObjects.Of(view, database, IsForDump, Path.Temporary);

    public IReadOnlyList<BuiltInObject> Schemas => Objects.Schemas;

    public bool IsAdministrator => rights.Everywhere == RightLevel.Admin;

    public bool MayDefine => rights.Include(database, new(RightLevel.Admin, database));

    /// <summary>Those of <see cref="Databases"/> that have a record.</summary>
    public IEnumerable<(long Oid, DatabaseSpec Spec)> DatabaseSpecs => view.Databases.Values
        .Where(one => ListsDatabase(QualifiedNames.NameOf(one.Spec.Name)))
        .Select(static one => (ObjectOids.Of(one.Id), one.Spec));

    /// <summary>All databases if the caller may list them, and else that of the request.</summary>
    public IEnumerable<BuiltInObject> Databases =>
        view.Databases.Values.Select(static one => new BuiltInObject(ObjectOids.Of(one.Id), QualifiedNames.NameOf(one.Spec.Name)))
            .Append(new(DefaultDatabaseOid, DefaultDatabase)).DistinctBy(static one => one.Name)
            .Where(one => rights.Include(database, new(RightLevel.Read, QualifiedNames.PartOf(one.Name))));

    public static CatalogSnapshot Of(EvaluationContext context) => (CatalogSnapshot)context.Catalog!;

    public long? FindRelation(string text)
    {
        var name = RelationNames.Parse(text, offset: 0, QualifiedNames.NameOf(database));
        if (name.Schema is { } schema && !Objects.SchemaOids.ContainsKey(schema.Text) && !Path.HasTemporary(schema.Text))
        {
            throw new SqlException(SqlStates.UndefinedSchema, $"schema \"{schema.Text}\" does not exist");
        }

        return Find(name.Schema?.Text, name.Name.Text)?.Oid;
    }

    /// <summary>Returns the name of a relation as a statement must write it, with its schema unless the path leads to it.</summary>
    public string NameOf(CatalogRelation relation) =>
        InGenerated(IsOnPath(relation) ? Identifiers.Quote(relation.Name) : relation.QualifiedName);

    /// <summary>Returns a text with the quotes that the session wants. Its keywords must be in capitals.</summary>
    public string InGenerated(string text) => QuotesAll ? DumpQuotes.InGenerated(text) : text;

    public string InWritten(string text) => QuotesAll ? DumpQuotes.InWritten(text) : text;

    /// <summary>Does the same for the sequence in the default of a column; null if the database does not have it.</summary>
    public string? NameOfSequenceIn(ColumnSpec column) =>
        Objects.Graph.FindSequence(column.UsedSequence) is { } sequence ? NameOfRelation(ObjectOids.Of(sequence.Identity)) : null;

    public string? NameOfRelation(long oid) =>
        Objects.RelationsByOid.GetValueOrDefault(oid) is { } relation ? NameOf(relation) : null;

    public bool? IsVisible(long oid) => Objects.RelationsByOid.GetValueOrDefault(oid) is { } relation ? IsOnPath(relation) : null;

    public bool? IsCollationVisible(long oid) => Objects.Collations.IsVisible(oid, Path);

    public bool? IsTypeVisible(long oid) => Objects.Types.IsVisible(oid, Path);

    public string? NameOfType(long oid) => Objects.Types.NameOf(oid, Path);

    public SqlType? FindType(string? schema, string name) => Objects.Types.Find(schema, name, Path);

    public long? FindRoutine(string text) => Objects.Routines.Find(text, Path);

    public IRoutineTexts? DescribeRoutine(long oid) =>
        Objects.Routines.ByOid[oid].FirstOrDefault() is { } routine ? new RoutineTexts(routine, this) : null;

    /// <summary>Returns a printed expression whose enums have their schemas unless the path leads to them.</summary>
    public string WithTypesOnPath(string text) => Objects.Types.All.Count == 0 ? text : TypeMentions.Replace(
        text,
        (schema, name) => (schema is not null || !TypeNames.IsBuiltIn(name))
            && FindType(schema ?? QualifiedNames.Public, name) is { } type
            ? NameOfType(TypeNames.DeclaredOid(type))
            : null);

    /// <summary>Returns a printer that leaves out the schemas on the search path.</summary>
    public DefinitionPrinter PrinterOf(Func<int, string> nameOfColumn, bool isPretty, Func<int, string>? nameOfRow = null) =>
        new(nameOfColumn, isPretty ? PrintStyle.Pretty : PrintStyle.Full)
        {
            NameOfRow = nameOfRow ?? nameOfColumn,
            NameOfType = type => NameOfType(TypeNames.DeclaredOid(type)) ?? type.QualifiedName,
            NameOfObject = link => NameOf(link) ?? DefinitionPrinter.QualifiedNameOf(link.Name),
        };

    /// <summary>Does the same for the columns of a table.</summary>
    public DefinitionPrinter PrinterOf(TableSpec table, bool isPretty) => PrinterOf(
        position => Identifiers.Quote(table.Columns[position].Name), isPretty, _ => Identifiers.Quote(QualifiedNames.LocalOf(table.Name)));

    public string? DescribeIndex(long oid, long column, bool isPretty) =>
        Objects.RelationsByOid.GetValueOrDefault(oid) is not CatalogIndex index ? null
        : column == 0 ? DefinitionTexts.Of(index, isPretty, this)
        : column > 0 && column <= index.Elements.Length ? IndexTexts.OfElement(index.Elements[(int)column - 1], index, isPretty, this)
        : "";

    public IndexColumnOrder? OrderOf(long oid, long column)
    {
        if (Objects.RelationsByOid.GetValueOrDefault(oid) is not CatalogIndex index || column < 1 || column > index.Elements.Length)
        {
            return null;
        }

        var order = index.Spec.OrderAt((int)column - 1);
        return new(IsKey: column <= index.Spec.Columns.Length, order.IsDescending, order.HasNullsFirst);
    }

    public bool IsWritable(long oid, long? column) =>
        Objects.RelationsWith(oid).Any(relation => column is { } number ? relation.IsWritableAt(number) : relation.IsWritable);

    public bool AllowsDelete(long oid) => Objects.RelationsByOid.GetValueOrDefault(oid) is CatalogTable or CatalogView { IsSimple: true };

    public bool IsWrittenByTriggers(long oid, TriggerEvent kind) =>
        Objects.RelationsByOid.GetValueOrDefault(oid) is CatalogView found && found.IsWrittenByTriggers(kind);

    public string? DescribeView(long oid) => (Objects.RelationsByOid.GetValueOrDefault(oid) as CatalogView)?.Describe(this);

    public string? DescribeTrigger(long oid, bool isPretty) => Objects.Triggers.GetValueOrDefault(oid)?.Describe(this, isPretty);

    public string? DescribeConstraint(long oid, bool isPretty) =>
        Objects.ConstraintsByOid.GetValueOrDefault(oid) is not { } constraint ? null
        : constraint.Check is null ? InGenerated(DefinitionTexts.Of(constraint, isPretty, this))
        : InWritten(DefinitionTexts.Of(constraint, isPretty, this));

    public string? NameOfOwnedSequence(string table, string column)
    {
        var relation = Objects.RelationsByOid[FindRelation(table)
            ?? throw new SqlException(SqlStates.UndefinedTable, $"relation \"{ValueLimits.Excerpt(table)}\" does not exist")];
        var owner = relation.Columns.FirstOrDefault(one => one.Name == column) ?? throw new SqlException(
            SqlStates.UndefinedColumn, $"column \"{ValueLimits.Excerpt(column)}\" of relation \"{relation.Name}\" does not exist");
        return Objects.Dependencies.ByReferenced[relation.Oid].Where(one => one.Referenced.Column == owner.Number)
            .SelectMany(one => Objects.RelationsWith(one.Dependent.Oid)).OfType<CatalogSequence>().FirstOrDefault()?.QualifiedName;
    }

    public string? DescribeNotedType(long modifier) => Objects.Dump?.DescribeType(modifier);

    public string? CommentOf(long oid, long column, string? table) =>
        Objects.Comments[(oid, column)].FirstOrDefault(one => (table ?? one.Table) == one.Table)?.Text;

    public string? CommentOfDatabase(long oid) => DatabaseSpecs.FirstOrDefault(one => one.Oid == oid).Spec?.Comment;

    public bool HasAsciiCase(string name) => DatabaseCollations.HasAsciiCase(view, QualifiedNames.PartOf(name));

    public bool ListsDatabase(string name) => (name == DefaultDatabase || view.Databases.ContainsKey(QualifiedNames.PartOf(name)))
        && rights.Include(database, new(RightLevel.Read, QualifiedNames.PartOf(name)));

    private bool IsOnPath(CatalogRelation relation) => Find(schema: null, relation.Name)?.Schema == relation.Schema;

    private CatalogRelation? Find(string? schema, string name) => Path.ForRelation(schema, name)
        .SelectMany(one => Objects.RelationsByName[name].Where(relation => relation.Schema == one)).FirstOrDefault();

    private string? NameOf(ObjectLink link) => link is { Kind: LinkKind.Sequence, Part: 0 } ? NameOfRelation(ObjectOids.Of(link.Record))
        : link.Kind == LinkKind.Sequence ? NameOfRelation(Objects.SerialOf(link.Record, link.Part)?.Oid ?? 0)
        : link.Kind == LinkKind.Column ? Identifiers.Quote(TableFields.Find(Objects.Graph.FindRecord(link.Record), link.Part)!.Value.Name)
        : Path.Listed.Contains(QualifiedNames.SchemaOf(link.Name)) ? Identifiers.Quote(QualifiedNames.LocalOf(link.Name))
        : null;
}
