namespace OrleansGeo.Primitives;

/// <summary>
/// Converts values of a column whose type was widened. No row is rewritten, so such a column has values of both types, and a replica meets
/// both when it adds or compares.
/// </summary>
public static class DatumWidening
{
    /// <summary>True when a type holds every value of another one exactly, in the same order.</summary>
    public static bool Widens(DatumType from, DatumType to) => (from, to) is (DatumType.Int64, DatumType.Decimal);

    /// <summary>Returns a value in a wider type. Returns it unchanged if the type is not wider than its own.</summary>
    public static Datum To(DatumType type, Datum value) => Widens(value.Type, type) ? Datum.FromDecimal(value.AsInt64()) : value;

    /// <summary>Returns a value in a narrower type if widening it again gives the same digits. Otherwise returns it unchanged.</summary>
    public static Datum Back(DatumType type, Datum value) =>
        Widens(type, value.Type) && !value.IsLongDecimal
            && value.AsDecimal() is { Scale: 0 } and >= long.MinValue and <= long.MaxValue and var number
            ? Datum.FromInt64((long)number) : value;
}
