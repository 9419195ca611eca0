namespace OrleansGeo.Cli.Moving.Source;

/// <summary>An object of a dump.</summary>
/// <param name="Kind">Its kind as pg_dump names it, such as <c>TABLE</c> or <c>FK CONSTRAINT</c>.</param>
/// <param name="Schema">Its schema; empty if it has none.</param>
/// <param name="Name">Its name. That of a constraint, default or trigger follows the name of its table.</param>
/// <param name="Statements">The statements that create it, without semicolons.</param>
internal sealed record DumpedObject(string Kind, string Schema, string Name, ImmutableArray<string> Statements)
{
    public const string Table = "TABLE";
    public const string Sequence = "SEQUENCE";
    public const string ForeignKey = "FK CONSTRAINT";
    public const string Trigger = "TRIGGER";
    public const string Comment = "COMMENT";

    /// <summary>Its name with its schema, for users.</summary>
    public string FullName => Schema is "" ? Name : $"{Schema}.{Name}";

    /// <summary>Its kind and name, for users.</summary>
    public string Title => $"{(Kind == ForeignKey ? "foreign key" : string.Concat(Kind.Select(char.ToLowerInvariant)))} {FullName}";

    /// <summary>Returns whether this is the definition of a table.</summary>
    public bool Defines(SourceTable table) => Kind == Table && Schema == table.Schema && Name == table.Table.ReplaceLineEndings(" ");
}
