using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>The casts, operators and functions of inet and cidr.</summary>
internal static class NetworkFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        AddCasts(catalog);
        AddParts(catalog);
        AddTests(catalog);
        AddArithmetic(catalog);
    }

    private static void AddCasts(FunctionCatalog catalog)
    {
        catalog.AddCast(SqlType.Cidr, SqlType.Inet, CastContext.Implicit, null);
        catalog.AddCast(SqlType.Inet, SqlType.Cidr, CastContext.Assignment, (value, _) => Of(value).WithoutHostBits().ToValue());
        foreach (var text in (SqlType[])[SqlType.Text, SqlType.VarChar, SqlType.Char, SqlType.Citext])
        {
            catalog.AddCast(SqlType.Inet, text, CastContext.Assignment, (value, _) => SqlValue.Text(NetworkText.WithMask(Of(value))));
        }
    }

    private static void AddParts(FunctionCatalog catalog)
    {
        var (inet, cidr, integer) = (SqlType.Inet, SqlType.Cidr, SqlType.Integer);
        AddUnary(catalog, "host", SqlType.Text, a => SqlValue.Text(NetworkText.Host(a)));
        AddUnary(catalog, "abbrev", SqlType.Text, a => SqlValue.Text(NetworkText.Usual(a)));
        AddUnary(catalog, "family", integer, a => SqlValue.Int64(a.Width == NetworkAddress.V4 ? 4 : 6));
        AddUnary(catalog, "masklen", integer, a => SqlValue.Int64(a.MaskLength));
        AddUnary(catalog, "network", cidr, a => a.WithoutHostBits().ToValue());
        AddUnary(catalog, "broadcast", inet, a => (a with { Number = a.Number | a.HostMask }).ToValue());
        AddUnary(catalog, "hostmask", inet, a => new NetworkAddress(a.HostMask, a.Width, a.Width).ToValue());
        AddUnary(catalog, "netmask", inet, a => new NetworkAddress(a.AllOnes ^ a.HostMask, a.Width, a.Width).ToValue());
        Add(catalog, "abbrev", [cidr], SqlType.Text, call => SqlValue.Text(NetworkText.Abbreviated(Of(call[0]))));
        Add(catalog, "set_masklen", [inet, integer], inet, call => WithMask(Of(call[0]), call[1].AsInt64).ToValue());
        Add(catalog, "set_masklen", [cidr, integer], cidr, call => WithMask(Of(call[0]), call[1].AsInt64).WithoutHostBits().ToValue());
    }

    private static void AddTests(FunctionCatalog catalog)
    {
        AddTest("&&", (a, b) => a.Overlaps(b));
        AddTest("<<", (a, b) => a.Overlaps(b) && a.MaskLength > b.MaskLength);
        AddTest("<<=", (a, b) => a.Overlaps(b) && a.MaskLength >= b.MaskLength);
        AddTest(">>", (a, b) => a.Overlaps(b) && a.MaskLength < b.MaskLength);
        AddTest(">>=", (a, b) => a.Overlaps(b) && a.MaskLength <= b.MaskLength);
        AddTest("inet_same_family", (a, b) => a.Width == b.Width);

        void AddTest(string name, Func<NetworkAddress, NetworkAddress, bool> test) =>
            Add(catalog, name, [SqlType.Inet, SqlType.Inet], SqlType.Boolean, call => SqlValue.Boolean(test(Of(call[0]), Of(call[1]))));
    }

    private static void AddArithmetic(FunctionCatalog catalog)
    {
        var (inet, bigint) = (SqlType.Inet, SqlType.BigInt);
        AddUnary(catalog, "~", inet, a => (a with { Number = a.Number ^ a.AllOnes }).ToValue());
        Add(catalog, "+", [inet, bigint], inet, call => Moved(Of(call[0]), call[1].AsInt64));
        Add(catalog, "+", [bigint, inet], inet, call => Moved(Of(call[1]), call[0].AsInt64));
        Add(catalog, "-", [inet, bigint], inet, call => Moved(Of(call[0]), unchecked(-call[1].AsInt64)));
        AddInFamily("&", inet, (a, b) => new NetworkAddress(a.Number & b.Number, a.Width, Math.Max(a.MaskLength, b.MaskLength)).ToValue());
        AddInFamily("|", inet, (a, b) => new NetworkAddress(a.Number | b.Number, a.Width, Math.Max(a.MaskLength, b.MaskLength)).ToValue());

        // As in PostgreSQL, the distance wraps around the end of IPv6.
        AddInFamily("-", bigint, (a, b) => IntegerBehavior.Of(bigint).Checked(unchecked((Int128)(a.Number - b.Number))));
        AddInFamily("inet_merge", SqlType.Cidr, (a, b) =>
            WithMask(a, Math.Min(a.CommonBits(b), Math.Min(a.MaskLength, b.MaskLength))).WithoutHostBits().ToValue());

        void AddInFamily(string name, SqlType result, Func<NetworkAddress, NetworkAddress, SqlValue> body) =>
            Add(catalog, name, [inet, inet], result, call =>
            {
                if (Of(call[0]).Width != Of(call[1]).Width)
                {
                    throw new SqlException(SqlStates.InvalidParameterValue, $"{name} cannot combine addresses of IPv4 and IPv6");
                }

                return body(Of(call[0]), Of(call[1]));
            });
    }

    private static void AddUnary(FunctionCatalog catalog, string name, SqlType result, Func<NetworkAddress, SqlValue> body) =>
        Add(catalog, name, [SqlType.Inet], result, call => body(Of(call[0])));

    private static void Add(FunctionCatalog catalog, string name, ImmutableArray<SqlType> parameters, SqlType result, FunctionBody body) =>
        catalog.Add(name, parameters, result, body);

    private static NetworkAddress Of(SqlValue value) => NetworkAddress.Of(value);

    private static NetworkAddress WithMask(NetworkAddress value, long length)
    {
        if (length < -1 || length > value.Width)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, $"invalid mask length: {length}");
        }

        return value with { MaskLength = length == -1 ? value.Width : (int)length };
    }

    private static SqlValue Moved(NetworkAddress value, long distance)
    {
        var number = (BigInteger)value.Number + distance;
        SqlException.ThrowIf(number.Sign < 0 || number > value.AllOnes, SqlStates.NumericOutOfRange, "result is out of range");
        return (value with { Number = (UInt128)number }).ToValue();
    }
}
