namespace OrleansGeo.Client;

/// <summary>The store of a host, if it needs no gateway of the host's own Orleans cluster. So it can store the membership.</summary>
internal sealed record OutsideStore(IGeoStore Store);
