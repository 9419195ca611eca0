using System.Runtime.CompilerServices;
using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Localities;

/// <summary>
/// The records of enums and domains. The last column of such a record has the type that it defines. Every column with that type has a copy
/// of the definition, whose oid leads to the record. See docs/adr/0078. Pure.
/// </summary>
internal static class TypeRecords
{
    // The dependencies of a record are listed often, and a definition can be long.
    private static readonly ConditionalWeakTable<string, SqlType> s_parsed = [];

    /// <summary>Returns the record of a new type. The catalog gives the definition its name and its oid.</summary>
    public static TableSpec TableOf(string name, DefinedType type)
    {
        var table = RowlessObjects.TableOf(name, RecordKind.Type);
        return With(table with { Columns = table.Columns.Add(new(TypeDeclarations.Value, type.Type.Behavior.Storage)) }, type);
    }

    /// <summary>Returns the record of a type with another definition.</summary>
    public static TableSpec With(TableSpec record, DefinedType type) =>
        record with { Columns = [record.Columns[0], record.Columns[1] with { SqlType = type.Declaration }] };

    /// <summary>Returns the type that a record defines; null for any other record, and for none.</summary>
    public static DefinedType? Of(TableDescriptor? record) =>
        record is { Spec.Kind: RecordKind.Type } && !UnfinishedTables.IsName(record.Spec.Name)
            ? Parse(record.Spec.Columns[1].SqlType)!.Definition
            : null;

    /// <summary>Returns the type of a valid declaration if it has an enum or domain; otherwise null.</summary>
    public static SqlType? Parse(string? declaration) =>
        declaration is not null && (s_parsed.TryGetValue(declaration, out _) || TypeDeclaration.NamedIn(declaration).Count > 0)
            ? s_parsed.GetValue(declaration, SchemaExpressions.ParseType)
            : null;

    /// <summary>Returns the enum, array of an enum, or domain with an oid; null if a database has none.</summary>
    public static SqlType? Find(SystemView view, string database, int oid) =>
        Of(ObjectGraph.Of(view, database).FindRecord(TypeIdentity.ScalarOf(oid) - TypeIdentity.FirstOid)) switch
        {
            null => null,
            var found when found.Identity.Oid == oid => found.Type,
            EnumType element => element.Type.ToArray(),
            _ => throw SqlException.Unsupported("an array of a domain"),
        };

    public static bool AnyIn(SystemView view, string database) =>
        view.Tables.Values.Any(one => one.Info.Spec.Kind == RecordKind.Type && one.Info.Database == database);

    /// <summary>Returns the id of the record of a type.</summary>
    public static long IdOf(DefinedType type) => (long)type.Identity.Oid - TypeIdentity.FirstOid;

    public static int OidOf(long id) => checked((int)(TypeIdentity.FirstOid + id));
}
