--- What Baton knows of the ClusterLabs fence agents by their names, as of fence-agents 4.12 to 4.17.

local known_agents = {}

---@class AgentKind
---@field view FenceView  what the agent's status knows of a machine that has been migrated
---@field cuts_traffic? boolean  the agent's "off" closes a port, and the machine keeps running

local ROWS = {
    -- Management controllers and power strips. Their machines can't migrate.
    { view = "anywhere", names = [[alom amt amt_ws apc apc_snmp bladecenter cdu cisco_ucs cyberpower_ssh drac drac5
        eaton_snmp eaton_ssh emerson eps epsr2 hds_cb hpblade ibmblade idrac ilo ilo2 ilo3 ilo3_ssh ilo4 ilo4_ssh ilo5
        ilo5_ssh ilo_moonshot ilo_mp ilo_ssh imm intelmodular ipdu ipmilan ipmilanplus ironic lindypdu netio powerman
        raritan raritan_px3 redfish rsa rsb shelly_gen2 tripplite_snmp wti]] },
    -- The API of a whole cluster or cloud.
    { view = "anywhere", names = [[aliyun aws azure_arm ecloud gce hetzner_cloud ibm_powervs ibm_vpc kubevirt
        nutanix_ahv openstack pve rhevm vmware_rest vmware_soap vmware_vcloud xenapi]] },
    -- One host, of which fence/virsh.sh gets the reason for "shut off".
    { view = "host", names = "virsh" },
    -- The metadata of fence_aws_vpc_net does not show that it cuts the traffic.
    { view = "unknown", cuts_traffic = true, names = "aws_vpc_net brocade cisco_mds ifmib mpath sanbox2 scsi" },
}

local kinds = {} ---@type table<string, AgentKind>
for _, row in ipairs(ROWS) do
    for name in row.names:gmatch "%S+" do
        kinds["fence_" .. name] = row
    end
end

--- Returns what is known of an agent, or nil.
---@param agent string  its name or path
---@param parameters table<string, string>
---@return AgentKind?
function known_agents.find(agent, parameters)
    if parameters.network_fencing or parameters["network-fencing"] then -- a mode of fence_azure_arm
        return kinds.fence_aws_vpc_net
    end
    return kinds[agent:match "[^/]*$"]
end

return known_agents
