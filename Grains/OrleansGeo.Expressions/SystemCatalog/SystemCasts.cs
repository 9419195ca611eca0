namespace OrleansGeo.Expressions;

/// <summary>The casts of the types of the system tables.</summary>
internal static class SystemCasts
{
    public static void AddTo(FunctionCatalog catalog)
    {
        SqlType[] named = [SqlType.RegType, SqlType.RegClass, SqlType.RegNamespace, SqlType.RegProc, SqlType.RegProcedure];
        foreach (var type in named.Append(SqlType.Oid).Append(SqlType.Xid))
        {
            Conversion fromOid = (value, context) =>
                type.Behavior is NamedOidBehavior behavior ? behavior.FromOid(value.AsInt64, context) : value;
            Conversion fromInteger = (value, context) => fromOid(SqlValue.Int64((uint)value.AsInt64), context);
            catalog.AddCast(SqlType.SmallInt, type, CastContext.Implicit, fromInteger);
            catalog.AddCast(SqlType.Integer, type, CastContext.Implicit, fromInteger);
            catalog.AddCast(SqlType.BigInt, type, CastContext.Implicit, (value, context) =>
            {
                if (value.AsInt64 is < 0 or > uint.MaxValue)
                {
                    throw new SqlException(SqlStates.NumericOutOfRange, $"{type.Name} out of range");
                }

                return fromOid(value, context);
            });
            if (type != SqlType.Xid)
            {
                catalog.AddCast(type, SqlType.Integer, CastContext.Assignment, (value, _) => SqlValue.Int64((int)value.AsInt64));
                catalog.AddCast(type, SqlType.BigInt, CastContext.Assignment, (value, _) => SqlValue.Int64(value.AsInt64));
            }

            if (named.Contains(type))
            {
                catalog.AddCast(SqlType.Oid, type, CastContext.Implicit, fromOid);
                catalog.AddCast(type, SqlType.Oid, CastContext.Implicit, (value, _) => SqlValue.Int64(value.AsInt64));
            }
        }

        foreach (var type in new[] { SqlType.Text, SqlType.VarChar, SqlType.Char })
        {
            var toText = type == SqlType.Text ? CastContext.Implicit : CastContext.Assignment;
            catalog.AddCast(SqlType.Identifier, type, toText, null);
            catalog.AddCast(SqlType.Letter, type, toText, null);
            catalog.AddCast(type, SqlType.Identifier, CastContext.Implicit, Reading(type, SqlType.Identifier));
            catalog.AddCast(type, SqlType.Letter, CastContext.Assignment, Reading(type, SqlType.Letter));
        }

        foreach (var (from, to) in new[] { (SqlType.Letter, SqlType.Integer), (SqlType.Integer, SqlType.Letter) })
        {
            var feature = $"a cast of {from.Name} to {to.Name}";
            catalog.AddCast(from, to, CastContext.Explicit, (_, _) => throw SqlException.Unsupported(feature));
        }

        catalog.AddCast(SqlType.RegProc, SqlType.RegProcedure, CastContext.Implicit, Naming(SqlType.RegProcedure));
        catalog.AddCast(SqlType.RegProcedure, SqlType.RegProc, CastContext.Implicit, Naming(SqlType.RegProc));
        catalog.AddCast(SqlType.Text, SqlType.RegClass, CastContext.Implicit, Reading(SqlType.Text, SqlType.RegClass));
        catalog.AddCast(SqlType.VarChar, SqlType.RegClass, CastContext.Implicit, Reading(SqlType.VarChar, SqlType.RegClass));
    }

    private static Conversion Naming(SqlType to) => (value, context) => ((OidBehavior)to.Behavior).FromOid(value.AsInt64, context);

    private static Conversion Reading(SqlType from, SqlType to) =>
        (value, context) => to.Parse(from.Kind == TypeKind.Char ? value.AsText.TrimEnd(' ') : value.AsText, context);
}
