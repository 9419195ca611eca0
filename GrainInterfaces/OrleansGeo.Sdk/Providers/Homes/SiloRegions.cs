using Orleans.Metadata;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The regions of the silos of an Orleans cluster. The label of a new silo arrives a moment after the silo.</summary>
internal sealed class SiloRegions(
    string? own, ILocalSiloDetails self, ISiloMetadataCache labels, IClusterMembershipService membership,
    IClusterManifestProvider manifests)
{
    public const string Label = "cloud.region";

    /// <summary>The region of this silo; null if it has none.</summary>
    public string? Own => own;

    public string? Of(SiloAddress silo) =>
        silo.Equals(self.SiloAddress) ? own : labels.GetSiloMetadata(silo).Metadata.GetValueOrDefault(Label);

    /// <summary>True if an active silo of a region has a grain class.</summary>
    public bool CanHost(string region, GrainType type)
    {
        var declared = GenericGrainType.TryParse(type, out var generic) ? generic.GetUnconstructedGrainType().GrainType : type;
        return manifests.Current.Silos.Any(silo => Of(silo.Key) == region && silo.Value.Grains.ContainsKey(declared)
            && membership.CurrentSnapshot.GetSiloStatus(silo.Key) == SiloStatus.Active);
    }
}
