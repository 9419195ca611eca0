using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>A routine as an overload for one call: it has a parameter for each argument, in the order of the arguments.</summary>
internal sealed class RoutineCandidate : Routine
{
    private RoutineCandidate(SqlRoutine routine, ImmutableArray<SqlType> types, ImmutableArray<int> targets, int? spread)
        : base(
            routine.Syntax.Name, [.. targets.Select(i => i == spread ? ElementOf(types[i]) : types[i].Plain)], SqlType.Void,
            FunctionTraits.None) => (Routine, Types, Targets, Spread) = (routine, types, targets, spread);

    public SqlRoutine Routine { get; }

    /// <summary>The types of all parameters of the routine.</summary>
    public ImmutableArray<SqlType> Types { get; }

    /// <summary>For each argument, the position of its parameter.</summary>
    public ImmutableArray<int> Targets { get; }

    /// <summary>The position of the variadic parameter, if the call lists its elements.</summary>
    public int? Spread { get; }

    /// <summary>Returns null unless the number and the names of the arguments fit.</summary>
    public static RoutineCandidate? TryMatch(SqlRoutine routine, CallSyntax call, ISqlCatalog catalog)
    {
        // A call of a procedure also has an argument for each output.
        var open = routine.Syntax.Parameters.Index().Where(one => one.Item.IsInput || routine.Syntax.IsProcedure).ToList();
        var isPlain = !call.Arguments.Any(static one => one is ArgumentSyntax);
        int? spread = isPlain && open is [.., (var last, { Mode: ParameterMode.Variadic })] ? last : null;
        var targets = ImmutableArray.CreateBuilder<int>();
        foreach (var argument in call.Arguments)
        {
            var name = (argument as ArgumentSyntax)?.Name;
            var found = open.FindIndex(one => name is null || one.Item.Name == name);
            if ((found < 0 ? spread : open[found].Index) is not { } target)
                return null;
            targets.Add(target);
            open.RemoveAll(one => one.Index == target);
        }

        return open.Exists(static one => one.Item.Default is null) ? null
            : new(routine, DeclaredTypes.OfParameters(routine.Syntax, catalog), targets.DrainToImmutable(), spread);
    }

    private static SqlType ElementOf(SqlType array) => array.Kind switch
    {
        TypeKind.AnyArray => SqlType.AnyElement,
        TypeKind.AnyCompatibleArray => SqlType.AnyCompatible,
        _ => array.Element!,
    };
}
