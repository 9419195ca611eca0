using System.Runtime.CompilerServices;
using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Localities;

/// <summary>
/// The records of enums and domains. The last column of such a record has the type that it defines. Every column with that type has a copy
/// of the definition and the record's id. The methods have no side effects. See docs/adr/0078.
/// </summary>
internal static class TypeRecords
{
    // By the copy, or by the text of a column that has none. The type of a column is needed often, and a definition can be long.
    private static readonly ConditionalWeakTable<object, SqlType> s_read = [];

    /// <summary>Returns the record of a new type. The catalog gives the definition its name and its oid.</summary>
    public static TableSpec TableOf(string name, DefinedType type)
    {
        var table = RowlessObjects.TableOf(name, RecordKind.Type);
        return table with { Columns = table.Columns.Add(ValueOf(type.Type)) };
    }

    /// <summary>Returns the record of a type with another definition.</summary>
    public static TableSpec With(TableSpec record, DefinedType type) => record with { Columns = [record.Columns[0], ValueOf(type.Type)] };

    /// <summary>Returns the type that a record defines; null for any other record, and for none.</summary>
    public static DefinedType? Of(TableDescriptor? record) =>
        record is { Spec.Kind: RecordKind.Type } && !UnfinishedTables.IsName(record.Spec.Name) ? In(record.Spec.Columns[1])!.Definition
        : null;

    /// <summary>Returns the type of a valid column if it has an enum or domain; otherwise null.</summary>
    public static SqlType? In(ColumnSpec? column) => column switch
    {
        { DefinedType: { } copy } => Read(copy),
        { SqlType: { } text } when s_read.TryGetValue(text, out _) || TypeDeclaration.NamedIn(text).Count > 0 =>
            s_read.GetValue(text, static key => SchemaExpressions.ParseType((string)key)),
        _ => null,
    };

    /// <summary>Returns a column with a declared type that has its storage.</summary>
    public static ColumnSpec WithType(this ColumnSpec column, SqlType type) =>
        column with { SqlType = type.Declaration, DefinedType = type.Definition is { IsOnlyText: false } ? CopyOf(type) : null };

    /// <summary>Returns the stored form of an enum, an array of one, or a domain.</summary>
    public static TypeCopy CopyOf(SqlType type) =>
        new(type.Definition!.Identity.Record, type.Domain?.Base.Definition?.Identity.Record, [.. DefinedTypeCodec.Encode(type)]);

    public static SqlType Read(TypeCopy copy) =>
        s_read.GetValue(copy, static key => DefinedTypeCodec.Decode(((TypeCopy)key).Definition.AsSpan()));

    /// <summary>Returns a rule of a domain. The text stays if it has the meaning of the tree, and is printed otherwise.</summary>
    /// <param name="name">The name of a check; empty for the default.</param>
    /// <param name="text">The text that it had.</param>
    /// <param name="bound">The tree.</param>
    /// <param name="baseType">The base of the domain.</param>
    public static DomainRule RuleOf(string name, string text, Expression bound, SqlType baseType)
    {
        var value = ValueOf(baseType.WithoutDomain);
        var stored = new TableExpression(name is "" ? PlaceKind.Default : PlaceKind.Check, text, Tree: null, name is "" ? value : null)
            .With(bound, new(Name: "", [value], [], new TableLocality.Regional()), storesTree: false);
        return new(name, stored.Text, () => bound) { NeedsTree = stored.Tree is not null };
    }

    /// <summary>Returns the enum, array of an enum, or domain with an oid; null if a database has none.</summary>
    public static SqlType? Find(SystemView view, string database, int oid) =>
        Of(FindByOid(view, database, TypeIdentity.ScalarOf(oid))) switch
        {
            null => null,
            var found when found.Identity.Oid == oid => found.Type,
            EnumType element => element.Type.ToArray(),
            _ => throw SqlException.Unsupported("an array of a domain"),
        };

    public static bool AnyIn(SystemView view, string database) =>
        view.Tables.Values.Any(one => one.Info.Spec.Kind == RecordKind.Type && one.Info.Database == database);

    /// <summary>Returns the identity of a type whose record has an id.</summary>
    public static TypeIdentity IdentityOf(string schema, string name, long id) =>
        new(schema, name, TemporaryTables.OidOf(id)) { Record = id };

    /// <summary>Returns the record of the type with a name, or null.</summary>
    /// <param name="name">The name of the type, in the form of a stored name.</param>
    /// <param name="find">Returns the record with a stored name, or null.</param>
    public static TableDescriptor? Find(string name, Func<string, TableDescriptor?> find) =>
        find(name) is { Spec.Kind: RecordKind.Type } plain ? plain
        : find(RowlessObjects.BesideSequence(name)) is { Spec.Kind: RecordKind.Type } beside ? beside
        : null;

    private static TableDescriptor? FindByOid(SystemView view, string database, int oid) => oid < TemporaryTables.FirstOid
        ? ObjectGraph.Of(view, database).FindRecord(oid - TypeIdentity.FirstOid)
        : view.Tables.Values.Select(static one => one.Info)
            .FirstOrDefault(one => one.Database == database && TemporaryTables.OidOf(one.Id) == oid);

    private static ColumnSpec ValueOf(SqlType type) => new ColumnSpec(TypeDeclarations.Value, type.Behavior.Storage).WithType(type);
}
