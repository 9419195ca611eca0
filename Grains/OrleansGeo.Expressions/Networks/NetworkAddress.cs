namespace OrleansGeo.Expressions;

/// <summary>A value of inet or cidr.</summary>
/// <param name="Number">The address. One of IPv4 has only the low 32 bits.</param>
/// <param name="Width">The bits of the address.</param>
/// <param name="MaskLength">The leading bits that name the network.</param>
internal sealed record NetworkAddress(UInt128 Number, int Width, int MaskLength) : ITypedValue
{
    TypeKind ITypedValue.Kind => TypeKind.Inet;

    public const int V4 = 32;
    public const int V6 = 128;

    /// <summary>The greatest address of its family.</summary>
    public UInt128 AllOnes => LowBits(Width);

    public UInt128 HostMask => LowBits(Width - MaskLength);

    public bool HasHostBits => (Number & HostMask) != 0;

    public static NetworkAddress Of(SqlValue value) => value.As<NetworkAddress>();

    /// <summary>Orders by family, then by network, and then by address. A network comes before the smaller ones in it.</summary>
    public static int Compare(NetworkAddress left, NetworkAddress right)
    {
        if (left.Width != right.Width)
        {
            return left.Width.CompareTo(right.Width);
        }

        return left.MaskLength != right.MaskLength && left.Overlaps(right)
            ? left.MaskLength.CompareTo(right.MaskLength)
            : left.Number.CompareTo(right.Number);
    }

    public SqlValue ToValue() => SqlValue.Object(this);

    public NetworkAddress WithoutHostBits() => this with { Number = Number & ~HostMask };

    /// <summary>Tells if one of two networks contains the other, or equals it.</summary>
    public bool Overlaps(NetworkAddress other) => Width == other.Width && CommonBits(other) >= Math.Min(MaskLength, other.MaskLength);

    /// <summary>Counts the leading bits that equal those of another address of the same family.</summary>
    public int CommonBits(NetworkAddress other) => (int)UInt128.LeadingZeroCount(Number ^ other.Number) - (V6 - Width);

    private static UInt128 LowBits(int count) => count == 0 ? 0 : UInt128.MaxValue >> (V6 - count);
}
