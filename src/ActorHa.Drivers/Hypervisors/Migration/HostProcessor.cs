namespace ActorHa.Drivers.Hypervisors.Migration;

/// <summary>A host's processor. QEMU does not compare processors: a guest that loses an instruction crashes some time later.</summary>
/// <param name="Model">Its vendor, family and model. The clock rate in the model's name does not matter, so the name is left out.</param>
/// <param name="Features">One bit for each of <see cref="Known"/>. The names would not fit into a migration's offer.</param>
internal sealed record HostProcessor(string Model, byte[] Features)
{
    /// <summary>
    /// The flags of /proc/cpuinfo that a guest can depend on, for x86 and then for Arm. Many others only name what this kernel does, and
    /// change with it. Members of different versions exchange the positions, so add new flags at the end.
    /// </summary>
    private static readonly string[] Known = """
        nx pdpe1gb rdtscp pni pclmulqdq vmx svm ssse3 fma cx16 pcid sse4_1 sse4_2 sse4a movbe popcnt aes xsave avx f16c rdrand abm xop fma4
        tbm 3dnowprefetch fsgsbase bmi1 bmi2 hle rtm avx2 smep smap erms invpcid mpx rdseed adx clflushopt clwb clzero sha_ni xsaveopt
        xsavec xsaves xgetbv1 avx512f avx512dq avx512ifma avx512cd avx512bw avx512vl avx512vbmi avx512_vbmi2 avx512_vnni avx512_bitalg
        avx512_vpopcntdq avx512_bf16 avx512_fp16 avx512_vp2intersect avx_vnni amx_bf16 amx_int8 amx_tile umip pku waitpkg gfni vaes
        vpclmulqdq la57 rdpid movdiri movdir64b serialize tsxldtrk sgx ibrs ibpb stibp ssbd md_clear flush_l1d
        asimd pmull sha1 sha2 sha3 sha512 sm3 sm4 crc32 atomics fphp asimdhp asimdrdm asimddp lrcpc sve sve2 sme i8mm bf16 paca bti mte rng
        """.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Reads the text of /proc/cpuinfo.</summary>
    internal static HostProcessor Of(string cpuInfo)
    {
        var flags = Values(cpuInfo, "flags", "Features").Split(' ').ToHashSet();
        var features = new byte[(Known.Length + 7) / 8];
        for (var i = 0; i < Known.Length; i++)
            if (flags.Contains(Known[i])) features[i / 8] |= (byte)(1 << (i % 8));
        var vendor = Values(cpuInfo, "vendor_id", "CPU implementer");
        return new($"{vendor} model {Values(cpuInfo, "cpu family", "model", "CPU part")}", features);
    }

    /// <summary>What keeps a guest that uses this processor from another, after "the target"; null = nothing.</summary>
    internal string? WhyNotOn(HostProcessor target)
    {
        if (Model != target.Model) return $"has another ({target.Model} instead of {Model})";
        var missing = Known.Where((_, i) => Has(i) && !target.Has(i)).ToList();
        return missing.Count > 0 ? $"lacks these of its features: {string.Join(", ", missing)}" : null;
    }

    private static string Values(string cpuInfo, params string[] keys) => string.Join(' ',
        from key in keys
        from line in cpuInfo.Split('\n').TakeWhile(line => line.Length > 0)
        let pair = line.Split(':', 2, StringSplitOptions.TrimEntries)
        where pair.Length == 2 && pair[0] == key
        select pair[1]);

    private bool Has(int feature) => (Features.ElementAtOrDefault(feature / 8) & (1 << (feature % 8))) != 0;
}
