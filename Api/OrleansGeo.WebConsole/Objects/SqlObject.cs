using OrleansGeo.Primitives;

namespace OrleansGeo.WebConsole.Objects;

/// <summary>An object of SQL other than a table.</summary>
/// <param name="Kind">schema, view, sequence, enum, domain, function, procedure, aggregate or trigger.</param>
/// <param name="Schema">Its schema. A schema is in itself.</param>
/// <param name="Name">Its name. The overloads of a function are objects with one name.</param>
/// <param name="Table">The table of a trigger; otherwise empty.</param>
internal sealed record SqlObject(string Kind, string Schema, string Name, string Table = "")
{
    public const string SchemaKind = "schema";

    /// <summary>The part of its definition that a list shows.</summary>
    public string Summary { get; init; } = "";

    /// <summary>The statement that creates it.</summary>
    public string Definition { get; init; } = "";

    /// <summary>Its name, with its schema unless that is public.</summary>
    public string FullName => (Kind == SchemaKind || Schema == QualifiedNames.Public ? Name : $"{Schema}.{Name}")
        + (Table.Length == 0 ? "" : $" on {Table}");

    public static SqlObject OfSequence(string stored) => new("sequence", QualifiedNames.SchemaOf(stored), QualifiedNames.LocalOf(stored));

    /// <summary>Returns the object that the address of a page names; null if it names none.</summary>
    public static SqlObject? ChosenOn(PageContext page) =>
        (page["kind"], page["schema"], page["name"]) is ({ } kind, { } schema, { } name) ? new(kind, schema, name, page["on"] ?? "") : null;

    /// <summary>Returns the address of the page with its definition.</summary>
    public string AddressIn(string database) =>
        $"{Links.OfObjects(database)}?kind={Kind}&schema={Uri.EscapeDataString(Schema)}&name={Uri.EscapeDataString(Name)}"
        + (Table.Length == 0 ? "" : $"&on={Uri.EscapeDataString(Table)}");
}
