namespace OrleansGeo.Protocol;

/// <summary>Marks the record of a table that has replaced another one. For users, both are the same table. See docs/adr/0053.</summary>
/// <param name="Identity">The id of the first table of the line.</param>
/// <param name="Predecessor">The id of the table that it has replaced.</param>
/// <param name="FilledAt">A timestamp at or above all its first rows, and not after the replacement; zero until it is published.</param>
internal sealed record TableLineage(long Identity, long Predecessor, HlcTimestamp FilledAt);
