using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The type of a parameter or result, as one session sees it.</summary>
/// <param name="Oid">Its oid. pg_type does not list the rows of tables, so they have that of record.</param>
/// <param name="Schema">Its schema.</param>
/// <param name="Name">Its name in the form of pg_type, such as "_int4".</param>
/// <param name="Text">Its name as a statement must write it.</param>
internal sealed record SignatureType(long Oid, string Schema, string Name, string Text)
{
    /// <summary>Its row of pg_type; null for one of the <see cref="PseudoTypes"/>.</summary>
    public BuiltInType? Row { get; private init; }

    /// <summary>The oid of its elements; 0 unless it is an array.</summary>
    public long ElementOid => Name switch
    {
        "anyarray" => PseudoTypes.Find("anyelement")!.Oid,
        "anycompatiblearray" => PseudoTypes.Find("anycompatible")!.Oid,
        _ => Row?.ElementOid ?? 0,
    };

    /// <summary>Its name in the column data_type of information_schema.</summary>
    public string DataType => this switch
    {
        { Row.ElementOid: not 0 } => "ARRAY",
        { Schema: BuiltInObjects.CatalogSchema } => Text,
        _ => "USER-DEFINED",
    };

    /// <summary>Finds a type of a stored definition. There it has a schema unless it is built in.</summary>
    public static SignatureType Of(DeclaredType declared, CatalogSnapshot catalog)
    {
        if (declared.Name is not [{ Text: var schema }, { Text: var name }])
        {
            return OfBuiltIn(declared.Text);
        }

        var (prefix, suffix) = declared.Type!.IsArray ? ("_", "[]") : ("", "");
        if (catalog.FindType(schema, name)?.Definition is { } defined)
        {
            var row = BuiltInObjects.Describe(defined).ElementAt(declared.Type.IsArray ? 1 : 0);
            return new(row.Oid, schema, row.Name, catalog.NameOfType(row.Oid)!) { Row = row };
        }

        var table = catalog.Objects.RelationsByName[name].FirstOrDefault(one => one.Schema == schema);
        var text = table is null ? declared.Text : catalog.NameOf(table) + suffix;
        return OfBuiltIn($"record{suffix}") with { Schema = schema, Name = prefix + name, Text = text };
    }

    private static SignatureType OfBuiltIn(string text) => BuiltInObjects.Types.FirstOrDefault(one => one.Display == text) is { } row
        ? new(row.Oid, BuiltInObjects.CatalogSchema, row.Name, text) { Row = row }
        : new(PseudoTypes.Find(text)?.Oid ?? 0, BuiltInObjects.CatalogSchema, text, text);
}
