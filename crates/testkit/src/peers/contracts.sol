// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

// OpenZeppelin's ERC-20 with six decimals, like USDC.
contract Token is ERC20("Test dollar", "TUSD") {
    function decimals() public pure override returns (uint8) { return 6; }
    function mint(address to, uint256 amount) external { _mint(to, amount); }
}

// The interface of the ENS Universal Resolver, for names whose records are all off chain.
contract OffchainResolver {
    error OffchainLookup(address sender, string[] urls, bytes callData, bytes4 callback, bytes extraData);
    error ResolverNotFound(bytes name);

    string[] gateways;

    function addGateway(string calldata url) external { gateways.push(url); }

    function resolve(bytes calldata name, bytes calldata data) external view returns (bytes memory, address) {
        revert OffchainLookup(address(this), gateways, data, this.resolved.selector, name);
    }

    function resolved(bytes calldata response, bytes calldata name) external view returns (bytes memory, address) {
        if (response.length == 0) revert ResolverNotFound(name);
        return (response, address(this));
    }
}

// The Universal Resolver while a name's own gateway is down.
contract FailingResolver {
    error HttpError(uint16 status, string message);

    function resolve(bytes calldata, bytes calldata) external pure { revert HttpError(503, "down"); }
}

// Tokens with unusual symbols.
contract Bytes32Token {
    uint8 public constant decimals = 18;
    bytes32 public constant symbol = "MKR";
}

contract TugrikToken is ERC20("Tether", unicode"USD₮0") {}
