namespace OrleansGeo.Expressions;

/// <summary>The functions that return labels of the enum of their arguments.</summary>
internal static class EnumFunctions
{
    private const FunctionTraits Traits = FunctionTraits.Stable | FunctionTraits.AcceptsNulls;

    public static void AddTo(FunctionCatalog catalog)
    {
        var any = SqlType.AnyEnum;
        catalog.Add("enum_first", [any], any, static call => LabelAt(call.TypeOf(0).Enum!, 0), Traits);
        catalog.Add("enum_last", [any], any, static call => LabelAt(call.TypeOf(0).Enum!, ^1), Traits);
        catalog.Add("enum_range", [any], SqlType.AnyArray, static call => Range(call.TypeOf(0), SqlValue.Null, SqlValue.Null), Traits);
        catalog.Add("enum_range", [any, any], SqlType.AnyArray, static call => Range(call.TypeOf(0), call[0], call[1]), Traits);
    }

    private static SqlValue LabelAt(EnumType type, Index position)
    {
        if (type.Labels.IsEmpty)
        {
            throw new SqlException(SqlStates.WrongObjectState, $"enum {type.Identity.Display} contains no values");
        }

        return SqlValue.Text(type.Labels[position]);
    }

    private static SqlValue Range(SqlType type, SqlValue first, SqlValue last) => SqlValue.Array(
    [
        .. type.Enum!.Labels.Select(SqlValue.Text)
            .Where(label => (first.IsNull || type.Compare(label, first) >= 0) && (last.IsNull || type.Compare(label, last) <= 0)),
    ]);
}
