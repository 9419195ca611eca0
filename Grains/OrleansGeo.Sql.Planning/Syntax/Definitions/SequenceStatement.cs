namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>A statement about sequences.</summary>
internal abstract record SequenceStatement(string Command) : DefinitionStatement(Command);

internal sealed record CreateSequenceStatement(TableSyntax Name, bool IfNotExists, SequenceOptions Options)
    : SequenceStatement("CREATE SEQUENCE");

/// <summary>ALTER SEQUENCE. It has either options, a new name or a new schema.</summary>
internal sealed record AlterSequenceStatement(TableSyntax Name, bool IfExists, SequenceOptions Options)
    : SequenceStatement("ALTER SEQUENCE")
{
    public Identifier? NewName { get; init; }

    public Identifier? NewSchema { get; init; }
}

internal sealed record DropSequenceStatement(ImmutableArray<TableSyntax> Names, bool IfExists, bool Cascades)
    : SequenceStatement("DROP SEQUENCE");

/// <summary>An option that can be given without a value: NO MINVALUE, NO MAXVALUE or RESTART.</summary>
internal sealed record OptionalNumber(long? Value);

/// <summary>OWNED BY. Both parts are null for NONE.</summary>
internal sealed record SequenceOwner(TableSyntax? Table, Identifier? Column);

/// <summary>The options of a sequence that a statement gives. The others are null.</summary>
internal sealed record SequenceOptions
{
    public TypeSyntax? Type { get; init; }

    public long? Increment { get; init; }

    public OptionalNumber? Min { get; init; }

    public OptionalNumber? Max { get; init; }

    public long? Start { get; init; }

    public OptionalNumber? Restart { get; init; }

    public long? Cache { get; init; }

    public bool? Cycles { get; init; }

    public SequenceOwner? Owner { get; init; }
}
