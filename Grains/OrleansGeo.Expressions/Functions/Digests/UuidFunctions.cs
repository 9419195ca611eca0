using System.Buffers.Binary;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>A session whose node makes the hidden keys of tables without a primary key.</summary>
internal interface IRowIdSource
{
    /// <summary>Returns the key for a new row; null if the statement runs without a node.</summary>
    UInt128? NextRowId();
}

/// <summary>The functions of the extension uuid-ossp. The layouts are those of RFC 9562.</summary>
internal static class UuidFunctions
{
    private const string Random = "gen_random_uuid";
    private const int UuidBytes = 16;

    // The intervals of 100 ns from 1582-10-15 to 1970.
    private const long GregorianTicks = 122_192_928_000_000_000;

    /// <summary>The default of the hidden key of a table without a primary key. No statement can call it by its name.</summary>
    public static Expression NewRowId { get; } =
        new Call(new("new_rowid", [], SqlType.Uuid, FunctionTraits.Volatile, static _ => OfNewRow), [], SqlType.Uuid);

    /// <summary>The function gen_random_uuid under its other names. A default that calls it gets the secret of the cluster.</summary>
    public static ScalarFunction Alias { get; } = new(Random, [], SqlType.Uuid, FunctionTraits.Volatile, static _ => OfChance);

    public static void AddTo(FunctionCatalog catalog)
    {
        const FunctionTraits Volatile = FunctionTraits.Volatile;
        var uuid = SqlType.Uuid;
        catalog.Add(Random, [], uuid, OfChance, Volatile);

        // A call has the name of the built-in function, by which defaults and inserts recognise a key that no other row has.
        foreach (var name in (string[])["uuid_generate_v4", "public.uuid_generate_v4", $"public.{Random}"])
        {
            catalog.Add(name, Alias);
        }

        catalog.AddOfExtension("uuid_generate_v1", [], uuid, OfTime, Volatile);
        catalog.AddOfExtension("uuid_generate_v1mc", [], uuid, OfTime, Volatile);
        catalog.AddOfExtension("uuid_generate_v3", [uuid, SqlType.Text], uuid, static call => OfName(call, "md5", version: 3));
        catalog.AddOfExtension("uuid_generate_v5", [uuid, SqlType.Text], uuid, static call => OfName(call, "sha1", version: 5));
        catalog.AddOfExtension("uuid_nil", [], uuid, static _ => SqlValue.Uuid(0));
        foreach (var (name, first) in new[] { ("dns", 0x6ba7b810UL), ("url", 0x6ba7b811UL), ("oid", 0x6ba7b812UL), ("x500", 0x6ba7b814UL) })
        {
            catalog.AddOfExtension($"uuid_ns_{name}", [], uuid, _ => SqlValue.Uuid(new((first << 32) | 0x9dad11d1, 0x80b400c04fd430c8)));
        }
    }

    private static SqlValue OfChance(Invocation call)
    {
        Span<byte> bytes = stackalloc byte[UuidBytes];
        SystemFunctions.FillUnpredictably(bytes, call.Context);
        return Finish(bytes, version: 4);
    }

    private static SqlValue OfNewRow(Invocation call) =>
        (call.Context.Session as IRowIdSource)?.NextRowId() is { } id ? SqlValue.Uuid(id) : OfChance(call);

    // Several calls can have the same time, so the random clock sequence and node make them unique.
    private static SqlValue OfTime(Invocation call)
    {
        Span<byte> bytes = stackalloc byte[UuidBytes];
        SystemFunctions.FillUnpredictably(bytes, call.Context);
        var ticks = GregorianTicks + (10 * TimeFunctions.ClockTime(call)) + (bytes[0] % 10);
        BinaryPrimitives.WriteUInt32BigEndian(bytes, unchecked((uint)ticks));
        BinaryPrimitives.WriteUInt16BigEndian(bytes[4..], unchecked((ushort)(ticks >> 32)));
        BinaryPrimitives.WriteUInt16BigEndian(bytes[6..], (ushort)(ticks >> 48));

        // No network card has an address that is multicast and locally administered.
        bytes[10] |= 0x03;
        return Finish(bytes, version: 1);
    }

    private static SqlValue OfName(Invocation call, string algorithm, int version)
    {
        var space = new byte[UuidBytes];
        BinaryPrimitives.WriteUInt128BigEndian(space, call[0].AsUuid);
        return Finish(DigestFunctions.Find(algorithm).Hash([.. space, .. Encoding.UTF8.GetBytes(call[1].AsText)]), version);
    }

    private static SqlValue Finish(Span<byte> bytes, int version)
    {
        (bytes[6], bytes[8]) = ((byte)((bytes[6] & 0x0F) | (version << 4)), (byte)((bytes[8] & 0x3F) | 0x80));
        return SqlValue.Uuid(BinaryPrimitives.ReadUInt128BigEndian(bytes));
    }
}
