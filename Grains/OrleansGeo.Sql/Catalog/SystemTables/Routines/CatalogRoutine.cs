using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>A function or procedure as the system tables show it.</summary>
internal sealed record CatalogRoutine(long Oid, string Schema, RoutineSyntax Syntax)
{
    public const long TableOid = 1255;

    public string? Comment { get; init; }

    public CatalogAddress Address => new(TableOid, Oid);

    public IEnumerable<RoutineParameter> Inputs => Syntax.Parameters.Where(static one => one.IsInput);

    /// <summary>The type of its result. For a procedure and for RETURNS TABLE, it follows from the outputs.</summary>
    public DeclaredType Result => Syntax.Result ?? Syntax.Parameters.RemoveAll(static one => !one.IsOutput) switch
    {
        [] => TypeOf("void"),
        [var only] when !Syntax.IsProcedure => only.Type,
        _ => TypeOf("record"),
    };

    public static CatalogRoutine Of(BuiltInFunction function)
    {
        var parameters = function.Parameters.Split(',').Select(static type => new RoutineParameter(null, ParameterMode.In, TypeOf(type)));
        return new(function.Oid, BuiltInObjects.CatalogSchema, new(function.Name, IsProcedure: false, [.. parameters])
        {
            Result = TypeOf(function.Result),
            Language = RoutineSyntax.Internal,
            Body = function.Name,
            Volatility = Volatility.Immutable,
            IsStrict = true,
            Parallel = "safe",
            Cost = "1",
        });
    }

    private static DeclaredType TypeOf(string builtIn) => new(builtIn, Name: [], Type: null, Offset: 0);
}
