namespace OrleansGeo.Rights;

/// <summary>A client whose certificate limits its rights. The TLS middleware sets it as a feature of the connection.</summary>
/// <param name="Name">The common name of the certificate.</param>
/// <param name="Grants">The rights of the client.</param>
internal sealed record LimitedClient(string Name, ImmutableArray<StoreRight> Grants)
{
    /// <summary>Parses grants that commas separate. An invalid grant, or one of a newer version, gives no right.</summary>
    public static LimitedClient Parse(string name, string grants) =>
        new(name, [.. grants.Split(',').Select(StoreRight.Parse).OfType<StoreRight>()]);
}

/// <summary>
/// A service of silos whose port for clients enforces <see cref="LimitedClient"/>. Other silos must refuse such clients, because Orleans
/// would let them call every grain.
/// </summary>
internal sealed class LimitedClientSupport;
