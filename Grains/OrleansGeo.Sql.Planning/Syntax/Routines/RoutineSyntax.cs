namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The modes of parameters, with their letters in pg_proc.</summary>
internal enum ParameterMode
{
    In = 'i',
    Out = 'o',
    InOut = 'b',
    Variadic = 'v',

    /// <summary>A column of RETURNS TABLE.</summary>
    Table = 't',
}

/// <summary>The type of a parameter, a result or a variable.</summary>
/// <param name="Text">As it was written.</param>
/// <param name="Name">The parts of the name with which it begins, which may be that of a table.</param>
/// <param name="Type">Null after %TYPE and %ROWTYPE.</param>
/// <param name="Offset">Its place.</param>
internal sealed record DeclaredType(string Text, ImmutableArray<Identifier> Name, TypeSyntax? Type, int Offset)
{
    /// <summary>True for %TYPE.</summary>
    public bool IsOfColumn { get; init; }

    public bool IsTrigger => Type is { Name: "trigger", IsArray: false };
}

/// <summary>A parameter of a routine.</summary>
internal sealed record RoutineParameter(string? Name, ParameterMode Mode, DeclaredType Type)
{
    public ExpressionSyntax? Default { get; init; }

    /// <summary>The default as it was written, or null.</summary>
    public string? DefaultText { get; init; }

    /// <summary>The tree that CREATE FUNCTION has bound for <see cref="Default"/>, or null.</summary>
    public Expression? BoundDefault { get; init; }

    public bool IsInput => Mode is ParameterMode.In or ParameterMode.InOut or ParameterMode.Variadic;

    public bool IsOutput => Mode is ParameterMode.Out or ParameterMode.InOut or ParameterMode.Table;
}

/// <summary>The definition of a function, procedure or aggregate, without its schema.</summary>
internal sealed record RoutineSyntax(string Name, bool IsProcedure, ImmutableArray<RoutineParameter> Parameters)
{
    public const string Sql = "sql";
    public const string PlPgSql = "plpgsql";
    public const string Internal = "internal";

    /// <summary>The type after RETURNS; null if only the parameters give it.</summary>
    public DeclaredType? Result { get; init; }

    public bool ReturnsSet { get; init; }

    public string Language { get; init; } = "";

    public string Body { get; init; } = "";

    /// <inheritdoc cref="DoStatement.CodeOffset"/>
    public int BodyOffset { get; init; }

    public Volatility Volatility { get; init; } = Volatility.Volatile;

    public bool IsStrict { get; init; }

    /// <summary>The value of SET search_path, or null.</summary>
    public string? SearchPath { get; init; }

    /// <summary>The other options with SET. The names are in lower case.</summary>
    public ImmutableArray<(string Name, string Value)> Settings { get; init; } = [];

    /// <summary>There are no roles, so this and the following properties are only stored and shown.</summary>
    public bool IsSecurityDefiner { get; init; }

    public bool IsLeakproof { get; init; }

    public string Parallel { get; init; } = "unsafe";

    public string? Cost { get; init; }

    public string? Rows { get; init; }

    /// <summary>Null unless it is an aggregate.</summary>
    public AggregateSyntax? Aggregate { get; init; }

    public string Kind => IsProcedure ? "procedure" : Aggregate is null ? "function" : "aggregate";
}

/// <summary>The options of CREATE AGGREGATE. When it is stored, the function of a user has its schema and its parameters.</summary>
/// <param name="Step">SFUNC.</param>
/// <param name="State">STYPE.</param>
/// <param name="Final">FINALFUNC, or null.</param>
/// <param name="Initial">INITCOND, or null.</param>
internal sealed record AggregateSyntax(RoutineReference Step, DeclaredType State, RoutineReference? Final, string? Initial)
{
    /// <summary>The functions of a stored definition that are not built in.</summary>
    public IEnumerable<RoutineReference> OwnFunctions =>
        new[] { Step, Final }.OfType<RoutineReference>().Where(static one => one.Parameters is not null);
}

/// <summary>Names an existing routine.</summary>
/// <param name="Kind">"function", "procedure", "aggregate" or "routine".</param>
/// <param name="Name">Its name.</param>
/// <param name="Parameters">Null if the name alone must identify it.</param>
internal sealed record RoutineReference(string Kind, TableSyntax Name, ImmutableArray<RoutineParameter>? Parameters)
{
    public RoutineName RoutineName => new(Name.Schema?.Text, Name.Name.Text);
}

/// <summary>A statement about functions or procedures.</summary>
internal abstract record RoutineStatement(string Command) : DefinitionStatement(Command);

internal sealed record CreateRoutineStatement(TableSyntax Name, RoutineSyntax Routine, bool Replaces)
    : RoutineStatement($"CREATE {Routine.Kind.ToUpperInvariant()}");

internal sealed record DropRoutineStatement(ImmutableArray<RoutineReference> Routines, bool IfExists, bool Cascades)
    : RoutineStatement($"DROP {Routines[0].Kind.ToUpperInvariant()}");

/// <summary>ALTER FUNCTION. With a new owner, it changes nothing.</summary>
internal sealed record AlterRoutineStatement(RoutineReference Routine) : RoutineStatement($"ALTER {Routine.Kind.ToUpperInvariant()}")
{
    public Identifier? NewName { get; init; }

    public Identifier? NewSchema { get; init; }

    public ImmutableArray<Func<RoutineSyntax, RoutineSyntax>> Options { get; init; } = [];
}

internal sealed record CommentRoutineStatement(RoutineReference Routine, string? Comment) : RoutineStatement("COMMENT");
