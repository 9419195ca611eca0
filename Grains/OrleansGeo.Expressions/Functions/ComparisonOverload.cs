namespace OrleansGeo.Expressions;

/// <summary>The types that a comparison accepts. It has no body, because it becomes a <see cref="Comparison"/>.</summary>
internal sealed class ComparisonOverload(string symbol, SqlType left, SqlType right)
    : Routine(symbol, [left, right], SqlType.Boolean, FunctionTraits.None)
{
    public static void AddTo(FunctionCatalog catalog)
    {
        // As in PostgreSQL, varchar and cidr have no operators of their own, and regclass and its like use those of oid.
        var types = Enum.GetValues<TypeKind>().Where(kind => kind is > TypeKind.Unknown and < TypeKind.Array and not TypeKind.VarChar)
            .Except([TypeKind.RegClass, TypeKind.RegNamespace, TypeKind.RegProc, TypeKind.RegProcedure, TypeKind.Void, TypeKind.Cidr])
            .Select(kind => new SqlType(kind)).Append(SqlType.AnyArray).Append(SqlType.AnyEnum).ToList();
        foreach (var left in types)
        {
            foreach (var right in types.Where(left.SharesBehaviorWith))
            {
                foreach (var comparison in Enum.GetValues<ComparisonOperator>())
                {
                    catalog.Add(new ComparisonOverload(comparison.Symbol(), left, right));
                }
            }
        }
    }
}
